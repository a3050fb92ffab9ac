package code

import (
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/sweeps/command"
)

// compilerCall matches a command that compiles a module, in words that are joined by spaces. The group is the compiler. After cd in a
// script, [command.ScriptWords] puts the directory before each word.
var compilerCall = lazyregexp.New(`(?:^|[ /\\@])(go|cargo)(?:\.exe)? (?:-C \S+ |\S*\+\S+ |-q |--quiet )*(?:\S*/)?(?:run|build)(?: |$)`)

// joinCommandWords joins the words of a script without its quoted text, which may only mention a command. The argument of sh -c stays.
func joinCommandWords(words []string) string {
	var kept []string
	for i, word := range words {
		if !strings.Contains(word, " ") || (i > 0 && slices.Contains([]string{"-c", "-lc"}, words[i-1])) {
			kept = append(kept, word)
		}
	}
	return strings.Join(kept, " ")
}

// manifests names the file at the root of each compiler's module. Lock files do not count, because the first trial may write them.
var manifests = map[string]string{"go": "go.mod", "cargo": "Cargo.toml"}

// compiledFiles returns the manifests and sources of the module that commands compile in a directory; nil if they run no compiler.
// It does not ask git, so that a snapshot has the same files.
func compiledFiles(dir, commands string) (paths []string) {
	call := compilerCall().FindStringSubmatch(commands)
	if call == nil {
		return nil
	}
	compiler := call[1]
	isModule := func(dir string) bool { return fileio.IsFile(filepath.Join(dir, manifests[compiler])) }
	root := NearestDir(dir, isModule) + string(filepath.Separator)                   // with the separator, the walk follows a root that is a link
	_ = filepath.WalkDir(root, func(path string, entry fs.DirEntry, _ error) error { // a compiler cannot use what is unreadable
		if path == root {
			return nil
		}
		name := entry.Name()
		if entry.IsDir() {
			belongsToCompiler := (name == "target" || name == "vendor") && isModule(filepath.Dir(path))
			if belongsToCompiler || IsGenerated(path) {
				return fs.SkipDir
			}
			return nil
		}
		isSource := command.FileTypeOf(name).Compiler == compiler && !strings.HasSuffix(name, "_test.go") && !isGeneratedName(name)
		if isSource || name == manifests[compiler] {
			paths = append(paths, path)
		}
		return nil
	})
	return paths
}
