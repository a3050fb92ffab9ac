package importer

import (
	"slices"
	"strings"

	"swath/sweeps"
)

// restoreParams replaces the parameters that were parsed from a row with the exact ones of an export, because a cell does not
// distinguish "3.10" from 3.1, or a list from a string. A cell that the user has edited keeps its value.
func restoreParams(parsed sweeps.Params, columns []column, exported []byte) {
	exact, _ := sweeps.ParamsFromJSON(exported) // exports of earlier releases have none, and neither do added rows
	for _, c := range columns {
		value, has := exact.Get(c.unprefixedName)
		if has && c.role == roleParam && cellShows(parsed[c.name], value) {
			parsed[c.name] = value
		}
	}
}

// cellShows reports whether a cell and a value differ only in type, notation or white space.
func cellShows(cell, value any) bool {
	x, isNumeric := asNumber(cell)
	if y, ok := asNumber(value); ok && isNumeric && x == y {
		return true
	}
	if cell == any(string(sweeps.AppendNormalizedJSON(nil, value))) { // a list, in which 1.0 is written as 1
		return true
	}
	words := func(v any) []string { return strings.Fields(textOf(parseCell(strings.TrimSpace(textOf(v))))) }
	return slices.Equal(words(cell), words(value))
}
