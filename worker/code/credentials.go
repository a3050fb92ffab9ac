package code

import (
	"path/filepath"
	"slices"

	"swath/sweeps/command"
)

// LooksLikeCredentials is [command.IsCredentialsFile] for a file on disk.
func LooksLikeCredentials(file string) bool {
	info, _ := stampOf(file)
	if info == nil || info.Size() > command.MaxCredentialsSize {
		return false
	}
	content, _ := readContentAndDigest(file, info)
	return command.IsCredentialsFile(file, content)
}

// AddNamedCredentials adds the omitted credentials that are among some paths, or that a script among them imports. The paths begin at the
// program's directory. Unlike the program's own files, they stay out if git ignores them.
func (t *Tree) AddNamedCredentials(paths []string) {
	dir := filepath.Join(t.Root, t.Dir)
	isNamed := map[string]bool{}
	for _, name := range paths {
		if IsScript(name) && !isNamed[pathIn(dir, name)] {
			for _, file := range Open(dir, []string{name}).Files() {
				isNamed[file] = true
			}
		}
		isNamed[pathIn(dir, name)] = true
	}
	for _, name := range slices.Clone(t.Credentials) {
		if isNamed[filepath.Join(t.Root, name)] {
			t.addNeeded(name)
		}
	}
	slices.Sort(t.Files)
}
