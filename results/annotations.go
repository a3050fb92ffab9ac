package results

import (
	"strings"

	"swath/sweeps"
	"swath/sweeps/columns"
)

// The columns of user annotations of trials. Tables show them if some trial has one.
var (
	tagsField = annotationField(columns.Tags, func(m sweeps.Annotation) string { return strings.Join(m.Tags, " ") })
	noteField = annotationField(columns.Note, func(m sweeps.Annotation) string { return m.Note })
)

// annotationField returns a column of annotations. They come from the sweep, or else from the column that Gather made of them.
func annotationField(name string, of func(sweeps.Annotation) string) field {
	f := asShadowable(field{name: name, kind: text, isAnnotation: true, get: func(c Cursor) value {
		if c.source != nil {
			return textValue(of(c.source.Annotations[c.Index]))
		}
		return textValue(c.value(columns.Key{Name: name}).str)
	}})
	f.isWordList = name == columns.Tags
	if f.isWordList {
		f.typeErrorNote = "; a filter finds a tag as in \"" + sweeps.StarTag + "\" in " + name
	}
	return f
}

// wordsOf returns the words of a text as a list.
func wordsOf(v value) value {
	items := []any{}
	for _, word := range strings.Fields(v.str) {
		items = append(items, word)
	}
	return value{kind: list, ref: items}
}

// readAnnotations reads the trial's annotations.
func (r *Row) readAnnotations(c Cursor) {
	r.Tags = strings.Fields(tagsField.get(c).str)
	r.Note = noteField.get(c).str
}
