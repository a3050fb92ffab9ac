package code

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"swath/sweeps"
)

// SourceFiles returns the files that make up the version of a program, with as much of their text as a sweep stores. values are those of the
// parameters, which may name more files; see [Named].
func (p *Program) SourceFiles(values []any) (list []sweeps.SourceFile) {
	programs := []*Program{p}
	for _, v := range values {
		if name, _ := v.(string); name != "" && isFile(p.abs(name)) {
			programs = append(programs, Open(p.dir, []string{name}))
		}
	}
	room, seen := int64(sweeps.MaxSourceText), map[string]bool{}
	for _, program := range programs {
		for _, f := range program.versioned() {
			name := strings.ToValidUTF8(p.relative(f.path), string(utf8.RuneError))
			if seen[name] || len(list) == maxFiles {
				continue
			}
			seen[name] = true
			source := sweeps.SourceFile{Path: name, Digest: f.digest, Omitted: true}
			if f.size <= room && filepath.Ext(name) != ".env" {
				if b, err := os.ReadFile(f.path); err == nil && !slices.Contains(b, 0) {
					if text := strings.ToValidUTF8(string(b), string(utf8.RuneError)); int64(len(text)) <= room {
						source.Text, source.Omitted, room = text, false, room-int64(len(text))
					}
				}
			}
			list = append(list, source)
		}
	}
	return list
}

// versioned returns the files that count for the version.
func (p *Program) versioned() []file {
	p.Digest()
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(p.files), func(f file) bool { return f.digest == "" || slices.Contains(p.data, f.path) })
}

// relative returns the name of a file in a version, which does not depend on where the program's directory is.
func (p *Program) relative(path string) string {
	name, err := filepath.Rel(p.dir, path)
	if err != nil || strings.HasPrefix(name, "..") {
		name = filepath.Base(path)
	}
	return filepath.ToSlash(name)
}
