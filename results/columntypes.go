package results

import (
	"time"

	"swath/sweeps/columns"
)

// Type is the type of a column's values, for formats with typed columns.
type Type int

// The types. A column with values of several types is Text.
const (
	Text Type = iota
	Bool
	Int
	Float
	Time
)

// Type returns the type that all values of the column have, in the rows that were observed.
func (c Column) Type() Type {
	switch {
	case c.field.name == columns.Started || c.field.name == columns.Ended:
		return Time
	case c.field.kind == boolean:
		return Bool
	case c.field.kind == integer:
		return Int
	case c.field.kind == float:
		return Float
	default:
		return Text
	}
}

// Value returns the trial's value in the type of the column: a bool, an int64, a float64, a time.Time or a
// string; nil if the trial has none.
func (c Column) Value(at Cursor) any {
	v := c.field.get(at)
	if v.kind == missing {
		return nil
	}
	switch t := c.Type(); {
	case t == Bool && v.kind == boolean:
		return v.isTrue()
	case t == Int && v.kind == integer:
		return v.bits
	case t == Float && v.kind.isNumber():
		return v.float()
	case t == Time:
		if t, err := time.Parse(time.RFC3339, v.str); err == nil {
			return t
		}
	case t == Text:
		return v.plainText()
	}
	return nil // the trial was added after the types were observed
}

// ParamValue returns the trial's value with the type that it has as a parameter; nil if the trial has none, or NaN or an
// infinity.
func (c Column) ParamValue(at Cursor) any {
	v := c.field.get(at)
	if v.kind == float && !isFinite(v.float()) {
		return nil
	}
	return toParamValue(v)
}

// ParamColumns returns the columns of the parameters.
func ParamColumns(fields Fields) []Column {
	columns := make([]Column, len(fields.params.list))
	for i, name := range fields.params.list {
		columns[i] = Column{field: fields.paramField(name)}
	}
	return columns
}

// ExportColumns returns all columns, and the columns with the start and end of each trial.
func ExportColumns(fields Fields) []Column {
	return append(AllColumns(fields), builtinColumns(columns.Started, columns.Ended)...)
}
