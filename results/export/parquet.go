package export

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	parquet "github.com/parquet-go/parquet-go"

	"swath/results"
)

// Parquet writes the same tables as [CSV]. Columns have the type of their values.
func Parquet(s *Source, path string) (Count, error) {
	return writeTables(s, path, "parquet", newTrialsParquet, newSeriesParquet)
}

// parquetWriter writes rows as Parquet. The library cannot convert maps to rows if the columns are known only
// at run time, so parquetWriter converts the values.
type parquetWriter[T any] struct {
	out    *parquet.GenericWriter[any]
	values func(*T, []any)
	row    []any
	batch  []parquet.Row
}

// rowGroupSize limits the rows in memory. A group is buffered with all its columns.
const rowGroupSize = 100_000

func newTrialsParquet(w io.Writer, columns []results.Column) (*parquetWriter[results.Cursor], error) {
	names, nodes := make([]string, len(columns)), make([]parquet.Node, len(columns))
	for i, c := range columns {
		names[i] = c.Name()
		nodes[i] = map[results.Type]parquet.Node{
			results.Text: parquetText(), results.Bool: parquet.Leaf(parquet.BooleanType), results.Int: parquet.Int(64),
			results.Float: parquet.Leaf(parquet.DoubleType), results.Time: parquet.Timestamp(parquet.Microsecond),
		}[c.Type()]
	}
	return newParquet(w, "trials", names, nodes, func(at *results.Cursor, values []any) {
		for i, c := range columns {
			values[i] = c.Value(*at)
		}
	}), nil
}

func newSeriesParquet(w io.Writer) (*parquetWriter[results.SeriesRow], error) {
	names := []string{"trial", "index", "metric", "step", "value", "time"}
	nodes := []parquet.Node{
		parquetText(), parquet.Int(64), parquetText(), parquet.Int(64), parquet.Leaf(parquet.DoubleType), parquet.Timestamp(parquet.Microsecond),
	}
	return newParquet(w, "series", names, nodes, func(r *results.SeriesRow, values []any) {
		copy(values, []any{string(r.Trial), r.Index, r.Metric, r.Step, r.Value, nil})
		if !r.Time.IsZero() {
			values[5] = r.Time
		}
	}), nil
}

// parquetText is a column of text. Its values often repeat, so it is encoded with a dictionary.
func parquetText() parquet.Node { return parquet.Encoded(parquet.String(), &parquet.RLEDictionary) }

func newParquet[T any](w io.Writer, table string, names []string, nodes []parquet.Node, values func(*T, []any)) *parquetWriter[T] {
	group := parquet.Group{}
	for i, name := range names {
		group[name] = parquet.Optional(nodes[i])
	}
	p := &parquetWriter[T]{values: values, row: make([]any, len(names))}
	schema := parquet.NewSchema(table, orderedGroup{group, names})
	p.out = parquet.NewGenericWriter[any](w, schema, parquet.Compression(&parquet.Zstd), parquet.MaxRowsPerRowGroup(rowGroupSize))
	return p
}

// orderedGroup is a group that keeps its columns in the order of names; parquet.Group sorts them alphabetically.
type orderedGroup struct {
	parquet.Group
	names []string
}

func (o orderedGroup) Fields() []parquet.Field {
	fields := o.Group.Fields()
	slices.SortFunc(fields, func(a, b parquet.Field) int {
		return slices.Index(o.names, a.Name()) - slices.Index(o.names, b.Name())
	})
	return fields
}

// Write adds a row.
func (p *parquetWriter[T]) Write(row T) error {
	p.values(&row, p.row)
	line := make(parquet.Row, len(p.row))
	for i, v := range p.row {
		definitionLevel := 1
		var value parquet.Value
		switch v := v.(type) {
		case nil:
			definitionLevel = 0
		case string:
			value = parquet.ValueOf(strings.ToValidUTF8(v, "\uFFFD"))
		case time.Time:
			value = parquet.ValueOf(v.UnixMicro())
		default:
			value = parquet.ValueOf(v)
		}
		line[i] = value.Level(0, definitionLevel, i)
	}
	p.batch = append(p.batch, line)
	if len(p.batch) < 1000 {
		return nil
	}
	return p.flush()
}

func (p *parquetWriter[T]) flush() error {
	if _, err := p.out.WriteRows(p.batch); err != nil {
		return fmt.Errorf("write Parquet: %w", err)
	}
	p.batch = p.batch[:0]
	return nil
}

// Close writes the remaining rows and the end of the file.
func (p *parquetWriter[T]) Close() error {
	if err := p.flush(); err != nil {
		return err
	}
	if err := p.out.Close(); err != nil {
		return fmt.Errorf("write Parquet: %w", err)
	}
	return nil
}
