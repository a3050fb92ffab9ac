package data

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/plural"
)

// MissingError says that the files of a dataset were not found.
type MissingError struct {
	Set           string   // the set's name
	SearchedPaths []string // what was looked for, each as "FILE in DIRECTORY" or a path; empty if no directory was given
	Fetchable     bool     // whether `swath data fetch` can download the set
	ProjectPath   string   // the path of an image directory, if it can be inside a project

	PartialDownload string // the part file of an interrupted download; empty if there is none
}

// Error says what was looked for and where, and how to get the data.
func (e *MissingError) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "dataset %s is missing: ", e.Set)
	if len(e.SearchedPaths) == 0 {
		b.WriteString("no data directory was specified; hint: ")
	} else {
		fmt.Fprintf(&b, "looked for %s; hint: ", joinList(e.SearchedPaths, "and"))
	}
	switch {
	case e.PartialDownload != "":
		fmt.Fprintf(&b, "`swath data fetch %[2]s` resumes the unfinished download in %[1]s, or ", e.PartialDownload, e.Set)
	case filepath.Base(strings.TrimPrefix(e.Set, imageDirPrefix)) == AFHQ:
		b.WriteString("`swath data fetch afhq` says where to get it, or ")
	case e.Fetchable:
		fmt.Fprintf(&b, "`swath data fetch %s` downloads it, or ", e.Set)
	}
	b.WriteString("--data DIR (SWATH_DATA) specifies the directory that contains it")
	return b.String()
}

// RequestError says that a set cannot meet a request of [Options].
type RequestError struct {
	Option string // the field of Options with the request: Train, Test, Size or Class
	Reason string // what the set has, and what to ask for instead
}

func (e *RequestError) Error() string { return e.Reason }

// splitName is the name of a split in messages.
type splitName string

const (
	trainImages splitName = "training"
	testImages  splitName = "test"
)

// tooFewImagesError returns the error for a number of images that a set does not have. class is
// empty if the request was for all classes.
func tooFewImagesError(set string, k splitName, class string, asked, have int) *RequestError {
	e := &RequestError{Option: "Train"}
	if k == testImages {
		e.Option = "Test"
	}
	if class != "" {
		class = " of class " + class
	}
	e.Reason = fmt.Sprintf("%s has %s %s images%s, not %s (use at most %s, or 0 for all)", set, plural.Thousands(have), k, class, plural.Thousands(int64(asked)), plural.Thousands(have))
	return e
}

func unsupportedSizeError(set string, size, minPixels, maxPixels int) *RequestError {
	return &RequestError{Option: "Size", Reason: fmt.Sprintf("%s has no images of %d pixels (use %d to %d)", set, size, minPixels, maxPixels)}
}

func unknownClassError(set string, classes []string, class string) *RequestError {
	hint := "it"
	if near := nearestName(class, classes); near != "" {
		hint = fmt.Sprintf("did you mean %q? It", near)
	}
	return &RequestError{Option: "Class", Reason: fmt.Sprintf("%s has no class %q; %s has %s", set, class, hint, joinList(classes, "and"))}
}

// JoinFirstFew joins the first few items, and adds how many more there are.
func JoinFirstFew(items []string) string {
	const few = 5
	if len(items) > few {
		items = append(slices.Clone(items[:few]), plural.Thousands(len(items)-few)+" more")
	}
	return joinList(items, "and")
}

// joinList joins items as in "a, b and c".
func joinList(items []string, conjunction string) string {
	if len(items) < 2 {
		return strings.Join(items, "")
	}
	last := len(items) - 1
	return strings.Join(items[:last], ", ") + " " + conjunction + " " + items[last]
}
