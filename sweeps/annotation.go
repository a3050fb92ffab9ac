package sweeps

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Annotation is what people noted about a trial. It is no part of the trial's record, and results do not depend on it.
type Annotation struct {
	Tags []string `json:"tags,omitempty"` // in alphabetical order
	Note string   `json:"note,omitempty"`
}

// Star is the tag that the dashboard shows as a star.
const Star = "star"

// Empty reports whether nothing is noted.
func (m Annotation) Empty() bool { return len(m.Tags) == 0 && m.Note == "" }

// AnnotationChange changes the marks of trials.
type AnnotationChange struct {
	Sweep       SweepID
	Indices     []int64
	Add, Remove []string // tags
	Note        *string  // replaces the note; nil to keep it, and empty to remove it
}

const (
	mostTag  = 64   // letters of a tag
	mostNote = 4096 // bytes of a note
)

// Check returns an error if a tag or the note cannot be recorded. Tags are words, so that a list of tags can be written with spaces
// between them. They have no slash, so that they differ from the names of trials.
func (m AnnotationChange) Check() error {
	for _, tag := range append(slices.Clone(m.Add), m.Remove...) {
		odd := func(r rune) bool {
			return r == utf8.RuneError || !unicode.In(r, unicode.Letter, unicode.Mark, unicode.Number) && !strings.ContainsRune("-_.:", r)
		}
		if tag == "" || strings.ContainsFunc(tag, odd) || utf8.RuneCountInString(tag) > mostTag {
			return fmt.Errorf("%w: tag %q: want a word of at most %d letters, digits and -_.:", ErrInvalid, tag, mostTag)
		}
	}
	if m.Note != nil && (len(*m.Note) > mostNote || !utf8.ValidString(*m.Note)) {
		return fmt.Errorf("%w: the note has %d bytes: want a text in UTF-8 of at most %d bytes", ErrInvalid, len(*m.Note), mostNote)
	}
	if len(m.Indices) == 0 || len(m.Add)+len(m.Remove) == 0 && m.Note == nil {
		return fmt.Errorf("%w: name trials, and tags or a note for them", ErrInvalid)
	}
	return nil
}

// Apply returns a trial's mark after the change.
func (m AnnotationChange) Apply(to Annotation) Annotation {
	tags := slices.Concat(to.Tags, m.Add)
	tags = slices.DeleteFunc(tags, func(tag string) bool { return slices.Contains(m.Remove, tag) })
	slices.Sort(tags)
	to.Tags = slices.Compact(tags)
	if m.Note != nil {
		to.Note = *m.Note
	}
	return to
}

// String describes the change for people.
func (m AnnotationChange) String() string {
	var parts []string
	for _, tag := range m.Add {
		parts = append(parts, "+"+tag)
	}
	for _, tag := range m.Remove {
		parts = append(parts, "-"+tag)
	}
	if m.Note != nil {
		parts = append(parts, fmt.Sprintf("note %q", *m.Note))
	}
	trials := "trials " + strings.Trim(fmt.Sprint(m.Indices), "[]")
	if len(m.Indices) > 20 {
		trials = fmt.Sprintf("%d trials", len(m.Indices))
	}
	return trials + ": " + strings.Join(parts, " ")
}
