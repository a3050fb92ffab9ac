package results

import (
	"bufio"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"swath/sweeps"
)

// jsonWriter prints an array of objects, or an object a line.
func jsonWriter[T any](w *bufio.Writer, s rowSchema[T], array bool) *Writer[T] {
	object := s.object
	if object == nil {
		object = flatObjectEncoder(s)
	}
	var b []byte
	first := true
	return &Writer[T]{
		write: func(row *T) error {
			b = b[:0]
			if array && first {
				b = append(b, "[\n"...)
			} else if array {
				b = append(b, ",\n"...)
			}
			first = false
			b = object(row, b)
			if !array {
				b = append(b, '\n')
			}
			_, err := w.Write(b)
			return err
		},
		close: func() error {
			end := ""
			switch {
			case array && first:
				end = "[]\n"
			case array:
				end = "\n]\n"
			}
			if _, err := w.WriteString(end); err != nil {
				return err
			}
			return w.Flush()
		},
	}
}

// flatObjectEncoder writes the columns of a row as an object, in their order.
func flatObjectEncoder[T any](s rowSchema[T]) func(*T, []byte) []byte {
	var cells []value
	return func(row *T, b []byte) []byte {
		cells = s.cells(row, cells[:0])
		b = append(b, '{')
		for i, h := range s.headings {
			if i > 0 {
				b = append(b, ',')
			}
			b = sweeps.AppendJSONString(b, h.name)
			b = append(b, ':')
			b = cells[i].appendJSON(b)
		}
		return append(b, '}')
	}
}

// csvWriter prints a header and a record for each row. A missing value is an empty field. It does not use
// encoding/csv, which takes strings: a million rows would need 20 million of them.
func csvWriter[T any](w *bufio.Writer, s rowSchema[T]) *Writer[T] {
	var cells []value
	var line []byte
	hasHeader := s.omitHeader
	header := func() error {
		if hasHeader {
			return nil
		}
		hasHeader = true
		for i, h := range s.headings {
			if i > 0 {
				line = append(line, ',')
			}
			line = appendCSVField(line, sweeps.EscapeForSpreadsheet(h.name))
		}
		_, err := w.Write(append(line, '\n'))
		return err
	}
	return &Writer[T]{
		write: func(row *T) error {
			if err := header(); err != nil {
				return err
			}
			cells = s.cells(row, cells[:0])
			line = line[:0]
			for i, v := range cells {
				if i > 0 {
					line = append(line, ',')
				}
				switch {
				case v.kind == text:
					line = appendCSVField(line, sweeps.EscapeForSpreadsheet(v.str))
				case v.kind == integer:
					line = strconv.AppendInt(line, v.bits, 10)
				case v.kind == float && isFinite(v.float()):
					line = sweeps.AppendFloat(line, v.float())
				default:
					line = appendCSVField(line, v.plainText())
				}
			}
			_, err := w.Write(append(line, '\n'))
			return err
		},
		close: func() error {
			if err := header(); err != nil {
				return err
			}
			return w.Flush()
		},
	}
}

// appendCSVField appends a field of a csv file, in quotes if it needs them.
func appendCSVField(b []byte, s string) []byte {
	if !needsQuotes(s) {
		return append(b, s...)
	}
	b = append(b, '"')
	b = append(b, strings.ReplaceAll(s, `"`, `""`)...)
	return append(b, '"')
}

func needsQuotes(s string) bool {
	for i := range len(s) {
		switch s[i] {
		case ',', '"', '\r', '\n':
			return true
		}
	}
	first, _ := utf8.DecodeRuneInString(s)
	return unicode.IsSpace(first) || s == `\.` // \. ends a table for Postgres
}
