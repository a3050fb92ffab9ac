package sweeps

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Annotation is the tags and the note that users attached to a trial. It is not part of the trial's record, and does not affect
// results.
type Annotation struct {
	Tags []string `json:"tags,omitempty"` // in alphabetical order
	Note string   `json:"note,omitempty"`
}

// StarTag is the tag that the dashboard shows as a star.
const StarTag = "star"

// Empty reports whether there are no tags and no note.
func (a Annotation) Empty() bool { return len(a.Tags) == 0 && a.Note == "" }

// AnnotationChange changes the annotations of trials.
type AnnotationChange struct {
	Sweep       SweepID
	Indices     []int64
	Add, Remove []string // tags
	Note        *string  // replaces the note; nil to keep it, and empty to remove it
}

const (
	maxTagLength = 64   // letters of a tag
	maxNoteBytes = 4096 // bytes of a note
)

// Check returns an error if a tag or the note cannot be recorded. Tags are words, so that a list of tags can be written with spaces
// between them. They have no slash, so that they differ from the names of trials.
func (c AnnotationChange) Check() error {
	for _, tag := range append(slices.Clone(c.Add), c.Remove...) {
		if tag == "" || strings.ContainsFunc(tag, isInvalidInTag) || utf8.RuneCountInString(tag) > maxTagLength {
			return fmt.Errorf("%w: invalid tag %q; hint: use at most %d letters, digits, hyphens, underscores, dots and colons", ErrInvalid, tag, maxTagLength)
		}
	}
	if c.Note != nil && (len(*c.Note) > maxNoteBytes || !utf8.ValidString(*c.Note)) {
		return fmt.Errorf("%w: the note has %d bytes, but must be UTF-8 text of at most %d bytes", ErrInvalid, len(*c.Note), maxNoteBytes)
	}
	changesNothing := len(c.Add)+len(c.Remove) == 0 && c.Note == nil
	if len(c.Indices) == 0 || changesNothing {
		return fmt.Errorf("%w: specify trials, and tags or a note for them", ErrInvalid)
	}
	return nil
}

// Apply returns a trial's annotation after the change.
func (c AnnotationChange) Apply(to Annotation) Annotation {
	tags := slices.Concat(to.Tags, c.Add)
	tags = slices.DeleteFunc(tags, func(tag string) bool { return slices.Contains(c.Remove, tag) })
	slices.Sort(tags)
	to.Tags = slices.Compact(tags)
	if c.Note != nil {
		to.Note = *c.Note
	}
	return to
}

// String describes the change for the audit log.
func (c AnnotationChange) String() string {
	var parts []string
	if len(c.Add) > 0 {
		parts = append(parts, "tagged "+strings.Join(c.Add, ", "))
	}
	if len(c.Remove) > 0 {
		parts = append(parts, "untagged "+strings.Join(c.Remove, ", "))
	}
	if c.Note != nil {
		parts = append(parts, fmt.Sprintf("note %q", *c.Note))
	}
	trials := "trials " + strings.Trim(fmt.Sprint(c.Indices), "[]")
	if len(c.Indices) == 1 {
		trials = fmt.Sprintf("trial %d", c.Indices[0])
	} else if len(c.Indices) > 20 {
		trials = fmt.Sprintf("%d trials", len(c.Indices))
	}
	return trials + ": " + strings.Join(parts, "; ")
}

func isInvalidInTag(r rune) bool {
	isAllowed := unicode.In(r, unicode.Letter, unicode.Mark, unicode.Number) || strings.ContainsRune("-_.:", r)
	return r == utf8.RuneError || !isAllowed
}
