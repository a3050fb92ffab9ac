package chunk

import (
	"fmt"
	"io/fs"
	"slices"
	"testing"
)

func TestSmallFiles(t *testing.T) {
	var images []Entry
	for i := range 100_000 {
		images = append(images, Entry{Path: fmt.Sprintf("images/%06d", i), Size: 1})
	}
	labels := Entry{Path: "labels.csv", Size: 1}
	for name, c := range map[string]struct{ entries, want []Entry }{
		"by depth, then by path": {
			[]Entry{{Path: "a/x"}, {Path: "a-b/x"}, {Path: "run", Mode: 0o111}, labels},
			[]Entry{labels, {Path: "run", Mode: 0o111}, {Path: "a-b/x"}, {Path: "a/x"}},
		},
		"only regular files": {[]Entry{{Path: "a", Mode: fs.ModeDir}, {Path: "b", Mode: fs.ModeSymlink, To: "a"}, labels}, []Entry{labels}},
		"at most 200":        {append(slices.Clip(images), labels), append([]Entry{labels}, images[:199]...)},
		"at most 32 MiB each": {
			[]Entry{{Path: "a", Size: 32<<20 + 1}, {Path: "b", Size: 32 << 20}},
			[]Entry{{Path: "b", Size: 32 << 20}},
		},
		"at most 64 MiB together": {
			[]Entry{{Path: "a", Size: 30 << 20}, {Path: "b", Size: 30 << 20}, {Path: "c", Size: 5 << 20}, {Path: "d", Size: 4 << 20}, labels},
			[]Entry{{Path: "a", Size: 30 << 20}, {Path: "b", Size: 30 << 20}, {Path: "d", Size: 4 << 20}},
		},
	} {
		before := slices.Clone(c.entries)
		if got := SmallFiles(c.entries); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
		if !slices.Equal(c.entries, before) {
			t.Errorf("%s: the entries were reordered", name)
		}
	}
}
