package export

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"swath/internal/fileio"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Count is what an export wrote.
type Count struct{ Trials, Points int64 }

// CSV writes trials.csv and series.csv into a directory, or the trials alone into a file whose name ends in .csv.
func CSV(s *Source, path string) (Count, error) {
	return writeTables(s, path, "csv", func(w io.Writer, columns []results.Column) (*results.Writer[results.Cursor], error) {
		return results.NewWriter(w, results.CSV, results.Layout{Columns: columns})
	}, func(w io.Writer) (*results.Writer[results.SeriesRow], error) {
		return results.NewSeriesWriter(w, results.CSV, results.Layout{})
	})
}

// KeepsWarnings reports whether an export in a format, to a path, has the warnings about the results. Only directories of tables do.
func KeepsWarnings(format, path string) bool {
	return (format == "csv" || format == "parquet") && !isSingleTablePath(format, path)
}

// isSingleTablePath reports whether a path names a single table, and no directory.
func isSingleTablePath(extension, path string) bool {
	return strings.EqualFold(filepath.Ext(path), "."+extension)
}

// writer takes the rows of a table.
type writer[T any] interface {
	Write(row T) error
	Close() error
}

// writeTables writes a table of the trials and, if path is a directory, a table of their points and the rules that rank them.
func writeTables[R writer[results.Cursor], P writer[results.SeriesRow]](
	s *Source, path, extension string, trials func(io.Writer, []results.Column) (R, error), points func(io.Writer) (P, error),
) (n Count, err error) {
	fields, err := s.fields()
	if err != nil {
		return n, err
	}
	dir := path
	isSingleTable := isSingleTablePath(extension, path)
	if isSingleTable {
		dir = filepath.Dir(path)
	} else {
		path = filepath.Join(dir, "trials."+extension)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return n, fmt.Errorf("cannot create the export directory: %w", err)
	}
	rules := s.Spec.RankingRules()
	rules.Origins = map[int64]sweeps.OriginKind{}
	rules.Params = map[int64]json.RawMessage{}
	rules.Warnings = s.ResultWarnings()
	err = writeFileAtomically(path, func(w io.Writer) error {
		out, err := trials(w, results.ExportColumns(fields))
		if err != nil {
			return err
		}
		err = s.forEachTrial(func(t *sweeps.Trial, at results.Cursor) error {
			n.Trials++
			if !isSingleTable && n.Trials <= sweeps.MaxImportedTrials { // only an import reads them, and they stay in memory
				rules.Params[t.Index] = t.Params.JSON()
			}
			if kind := t.Origin.Kind; kind.AddsSeed() || kind.Extends() {
				rules.Origins[t.Index] = kind
			}
			return out.Write(at)
		})
		if err != nil {
			return err
		}
		return out.Close()
	})
	if err != nil || isSingleTable {
		return n, err
	}
	err = writeFileAtomically(filepath.Join(dir, spec.RankingRulesFile), func(w io.Writer) error { return json.NewEncoder(w).Encode(rules) })
	if err != nil {
		return n, err
	}
	err = writeFileAtomically(filepath.Join(dir, "series."+extension), func(w io.Writer) error {
		out, err := points(w)
		if err != nil {
			return err
		}
		err = s.forEachTrialWithPoints(func(t *sweeps.Trial, _ results.Cursor, points pointSeq) error {
			for p := range points {
				n.Points++
				row := results.SeriesRow{Trial: t.ID, Index: t.Index, Metric: p.Metric, Step: p.Step, Value: p.Value, Time: p.Time}
				if err := out.Write(row); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
		return out.Close()
	})
	return n, err
}

// writeFileAtomically replaces a file atomically: it fills a temporary file, then renames it.
func writeFileAtomically(path string, fill func(io.Writer) error) (err error) {
	f, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+"-*")
	if err != nil {
		return fmt.Errorf("export to %s: %w", path, err)
	}
	defer func() {
		if err != nil {
			_ = f.Close() // closed already, or about to be removed
			_ = os.Remove(f.Name())
		}
	}()
	out := bufio.NewWriterSize(f, 1<<20)
	if err := fill(out); err != nil {
		return err
	}
	for _, step := range []func() error{
		out.Flush, func() error { return f.Chmod(0o644) }, f.Close, func() error { return fileio.RenameDurably(f.Name(), path) },
	} {
		if err := step(); err != nil {
			return fmt.Errorf("export to %s: %w", path, err)
		}
	}
	return nil
}
