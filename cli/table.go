package cli

import (
	"encoding/json"
	"fmt"
	"slices"

	"swath/results/tabular"
)

// cheap are the heads of the columns that are dropped if the terminal is too narrow, the last one first.
var cheap = []string{"CREATED", "CPUS", "MEMORY", "GPUS", "LABELS", "ID", "TRIAL"}

// printTable prints rows under their heads, as wide as the terminal at most, without columns that
// are empty.
func (a *app) printTable(heads []string, rows [][]string) error {
	columns := slices.DeleteFunc(tabular.Columns(heads, rows), func(c tabular.Column) bool {
		return !slices.ContainsFunc(c.Cells, func(s string) bool { return s != "" })
	})
	for i := range columns {
		if at := slices.Index(cheap, columns[i].Head); at >= 0 {
			columns[i].Rank = 2 + at
		}
	}
	width, _ := terminalWidth(a.stdout)
	return tabular.Write(a.stdout, columns, width)
}

// cells are the cells of a row.
func cells(values ...any) []string {
	row := make([]string, len(values))
	for i, v := range values {
		row[i] = fmt.Sprint(v)
	}
	return row
}

// printJSONLines prints a line of JSON for each item of a list. forPrograms converts an item.
func printJSONLines[T, J any](a *app, list []T, forPrograms func(T) J) error {
	enc := json.NewEncoder(a.stdout)
	for _, x := range list {
		if err := enc.Encode(forPrograms(x)); err != nil {
			return err
		}
	}
	return nil
}
