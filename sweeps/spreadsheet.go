package sweeps

import (
	"strconv"
	"strings"
)

// EscapeForSpreadsheet escapes a csv field so that a spreadsheet does not evaluate it. =1+1, -O2 and +model.lr would start a formula, which a
// leading apostrophe prevents. Numbers stay numbers.
func EscapeForSpreadsheet(s string) string {
	if len(s) < 2 || !strings.ContainsRune("=+-@\t\r", rune(s[0])) {
		return s
	}
	if _, err := strconv.ParseFloat(s, 64); err == nil {
		return s
	}
	return "'" + s
}

// UnescapeColumnName returns the name in a csv header, without the apostrophe that [EscapeForSpreadsheet] added.
func UnescapeColumnName(field string) string {
	if name, escaped := strings.CutPrefix(field, "'"); escaped && EscapeForSpreadsheet(name) == field {
		return name
	}
	return field
}
