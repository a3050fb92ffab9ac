package csvtable

import (
	"fmt"
	"slices"
	"strings"
)

// missingMarks are what spreadsheets and data tools write for a missing value. "auto" and "none" are ordinary values.
var missingMarks = []string{"n/a", "#n/a", "na", "n.a.", "<na>", "nan", "-", "--", "–", "—", "?", "tbd"}

// MissingMarkWarnings returns a warning for each column that has both numbers and a mark for a missing value. It is for callers that
// would read such a mark as a string.
func (t *Table) MissingMarkWarnings() (warnings []string) {
	for column, name := range t.Names {
		at := slices.IndexFunc(t.Rows, func(row []string) bool { return slices.Contains(missingMarks, strings.ToLower(row[column])) })
		if name != "" && at >= 0 && slices.ContainsFunc(t.Rows, func(row []string) bool { return isNumber(row[column]) }) {
			warnings = append(warnings, fmt.Sprintf("line %d has %q in the numeric column %q, which is read as a string\n"+
				"hint: write a number, or leave the cell empty to omit the parameter from that trial", t.Lines[at], t.Rows[at][column], name))
		}
	}
	return warnings
}
