package testutil

import (
	"encoding"
	"encoding/gob"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// GobFields describes what encoding/gob sends of a value: one sorted line for each field, with its path and its kind on the wire.
// Like gob, it ignores the names of types and packages, pointers, the width of numbers and the order of fields. An embedded
// struct is an ordinary field to gob, so there the name of the type does count.
func GobFields(name string, value any) string {
	lines := gobFields(name, reflect.TypeOf(value), nil)
	slices.Sort(lines)
	return strings.Join(lines, "\n") + "\n"
}

func gobFields(path string, t reflect.Type, outer []reflect.Type) (lines []string) {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	leaf := func(kind string) []string { return []string{path + " " + kind} }
	switch p := reflect.PointerTo(t); {
	case p.Implements(reflect.TypeFor[gob.GobEncoder]()), p.Implements(reflect.TypeFor[encoding.BinaryMarshaler]()):
		return leaf("self-encoded")
	case slices.Contains(outer, t):
		return leaf("recursive")
	}
	outer = append(outer, t)
	switch t.Kind() {
	case reflect.Struct:
		for field := range t.Fields() {
			if kind := field.Type.Kind(); field.IsExported() && kind != reflect.Func && kind != reflect.Chan {
				lines = append(lines, gobFields(path+"."+field.Name, field.Type, outer)...)
			}
		}
		if lines == nil {
			return leaf("struct")
		}
		return lines
	case reflect.Slice:
		if t.Elem().Kind() == reflect.Uint8 {
			return leaf("bytes")
		}
		return gobFields(path+"[]", t.Elem(), outer)
	case reflect.Array:
		return gobFields(path+"["+strconv.Itoa(t.Len())+"]", t.Elem(), outer)
	case reflect.Map:
		return append(gobFields(path+"[key]", t.Key(), outer), gobFields(path+"[value]", t.Elem(), outer)...)
	default:
		return leaf(strings.TrimRight(t.Kind().String(), "0123456789"))
	}
}
