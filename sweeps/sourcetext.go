package sweeps

import "fmt"

// MaxSourceText limits the text of a [SourceText], in bytes.
const MaxSourceText = 1 << 20

// SourceText is the text of the files that make up a sweep's code version. It only shows what changed between sweeps: trials never run from it.
type SourceText struct {
	Version string       `json:"version"` // as Code.Version; empty if no text is stored
	Files   []SourceFile `json:"files"`
}

// SourceFile is a file of a program.
type SourceFile struct {
	Path   string `json:"path"`   // relative to the program's directory, with slashes
	Digest string `json:"digest"` // identifies the content, even if that is omitted
	// Omitted says that the file is binary, may hold secrets, or did not fit.
	Omitted bool   `json:"omitted,omitempty"`
	Text    string `json:"-"`
}

// Check returns an error if the text exceeds its limits.
func (s SourceText) Check() error {
	size, names := 0, 0
	for _, f := range s.Files {
		size, names = size+len(f.Text), names+len(f.Path)+len(f.Digest)+1
	}
	if max(size, names) > MaxSourceText {
		return fmt.Errorf("%w: the source text is larger than 1 MiB", ErrInvalid)
	}
	return nil
}
