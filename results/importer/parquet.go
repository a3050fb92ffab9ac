package importer

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"time"

	parquet "github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"
)

// fromParquet reads the columns that have a single value in each row.
func fromParquet(source []byte, maxRows int) (*table, error) {
	file, err := parquet.OpenFile(bytes.NewReader(source), int64(len(source)))
	if err != nil {
		return nil, fmt.Errorf("read Parquet: %w", err)
	}
	if maxRows > 0 && file.NumRows() > int64(maxRows) {
		return nil, checkRunCount(file.NumRows())
	}
	t, place := &table{}, map[int]int{} // from a column's index in the file to its index in the table
	units := make([]time.Duration, len(file.Schema().Columns()))
	for i, path := range file.Schema().Columns() {
		leaf, _ := file.Schema().Lookup(path...)
		if leaf.MaxRepetitionLevel > 0 {
			continue
		}
		if kind := leaf.Node.Type().LogicalType(); kind != nil {
			if stamp, ok := kind.Value.(*format.TimestampType); ok {
				units[i] = stamp.Unit.Value.Duration()
			}
		}
		place[i] = len(t.names)
		t.names = append(t.names, strings.Join(path, "."))
	}
	rows := parquet.NewReader(file)
	defer func() { _ = rows.Close() }() // it reads from memory
	batch := make([]parquet.Row, 100)
	for {
		n, err := rows.ReadRows(batch)
		for _, row := range batch[:n] {
			cells := make([]any, len(t.names))
			for _, v := range row {
				if at, wanted := place[v.Column()]; wanted && !v.IsNull() {
					cells[at] = parquetCell(v, units[v.Column()], t.names[at])
				}
			}
			t.rows = append(t.rows, cells)
		}
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("read Parquet: %w", err)
		}
	}
	if len(t.rows) == 0 {
		return nil, errNoRuns
	}
	return t, nil
}

// parquetCell converts a value to a type that tables have. unit is the unit of a column of times, and 0 for others.
func parquetCell(v parquet.Value, unit time.Duration, column string) any {
	switch v.Kind() {
	case parquet.Boolean:
		return v.Boolean()
	case parquet.Int32:
		return int64(v.Int32())
	case parquet.Int64:
		if unit > 0 {
			return time.Unix(0, v.Int64()*int64(unit)).UTC().Format(time.RFC3339Nano)
		}
		return v.Int64()
	case parquet.Float, parquet.Double:
		f := v.Double()
		if v.Kind() == parquet.Float {
			f = float64(v.Float())
		}
		if math.IsNaN(f) || math.IsInf(f, 0) {
			return fmt.Sprint(f)
		}
		return f
	case parquet.ByteArray, parquet.FixedLenByteArray:
		text := string(v.ByteArray())
		if strings.HasPrefix(column, "params.") { // MLflow keeps parameters as texts
			return parseCell(text)
		}
		return strings.ToValidUTF8(text, "\uFFFD")
	}
	return nil
}
