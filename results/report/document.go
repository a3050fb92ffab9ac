package report

import (
	"cmp"
	"fmt"
	"strings"

	"swath/results/claims"
	"swath/sweeps"
)

// Document is a report before it is written in a format.
type Document struct {
	Title  string
	Blocks []any // Heading, Text, List, Table, Findings, Figures, Code

	files map[string]bool // the names of pictures, in lower case
}

func (d *Document) add(blocks ...any) { d.Blocks = append(d.Blocks, blocks...) }

// uniqueFileName returns the wanted name, with a number if another picture has the same name.
func (d *Document) uniqueFileName(wanted string) string {
	wanted = cmp.Or(sweeps.SanitizeName(wanted), "picture")
	name := wanted
	for n := 2; d.files[strings.ToLower(name)]; n++ {
		name = fmt.Sprintf("%s-%d", wanted, n)
	}
	if d.files == nil {
		d.files = map[string]bool{}
	}
	d.files[strings.ToLower(name)] = true
	return name
}

// Heading begins a section; Level is 1 for a sweep and 2 for its parts.
type Heading struct {
	Level int
	Text  string
}

// Text is a paragraph. Strong marks the answer that most readers look for.
type Text struct {
	Text   string
	Strong bool
}

// List has an item in each line.
type List []string

// Table is a table. The columns in Right hold numbers. Without a head, the first column names the rows.
type Table struct {
	Head  []string
	Right []bool
	Rows  [][]string
}

// Findings are claims with the measurements.
type Findings []claims.Finding

// Figures are shown side by side, if there is room.
type Figures []Picture

// Picture is a figure. If it is written to a file, Name is the name of the file without its extension.
type Picture struct {
	Name, Format, Caption string
	Data                  []byte
	Wide                  bool // it takes the width of the page
}

// File is the name of the picture's file.
func (p Picture) File() string { return p.Name + "." + p.Format }

// Pictures returns the pictures of the document.
func (d Document) Pictures() (list []Picture) {
	for _, block := range d.Blocks {
		if figures, is := block.(Figures); is {
			list = append(list, figures...)
		}
	}
	return list
}

// Code is text of a program; Title says what it is.
type Code struct{ Title, Text string }
