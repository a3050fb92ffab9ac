package app

import (
	"fmt"
	"slices"

	"swath/cli/console"
	"swath/results/tabular"
)

// droppableColumns are the heads of the columns that are dropped if the terminal is too narrow, the last one first.
var droppableColumns = []string{"CREATED", "GPUS", "ID", "CPUS", "MEMORY", "LABELS"}

// PrintTable prints a table that fits the terminal, and omits empty columns. The optional columns are dropped after droppableColumns.
func (a *App) PrintTable(heads []string, rows [][]string, optional ...string) error {
	columns := slices.DeleteFunc(tabular.Columns(heads, rows), func(c tabular.Column) bool {
		return !slices.ContainsFunc(c.Cells, func(s string) bool { return s != "" })
	})
	for i := range columns {
		if at := slices.Index(slices.Concat(optional, droppableColumns), columns[i].Head); at >= 0 && i > 0 {
			columns[i].Rank = 2 + at
		}
	}
	width, _ := console.TerminalWidth(a.Stdout)
	return tabular.Write(a.Stdout, columns, width)
}

// Cells formats values as the cells of a table row.
func Cells(values ...any) []string {
	row := make([]string, len(values))
	for i, v := range values {
		row[i] = fmt.Sprint(v)
	}
	return row
}
