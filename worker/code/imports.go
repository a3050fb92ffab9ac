package code

import (
	"crypto/sha256"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/internal/memo"
	"swath/sweeps/command"
)

// importStatement matches the statements by which Python imports modules.
var importStatement = regexp.MustCompile(`(?m)^[ \t]*(?:from[ \t]+([\w.]+)[ \t]+import[ \t]+(\([^)]*\)|[^\n#;]*)|import[ \t]+([^\n#;]+))`)

// The groups of importStatement.
const (
	fromModuleGroup = 1 // "a.b" of "from a.b import c, d"
	fromNamesGroup  = 2 // "c, d" of the same
	modulesGroup    = 3 // "a, b as c" of "import a, b as c"
)

// pythonNames are the modules and scripts that a Python file names. They depend only on its text, unlike the files that they stand for.
type pythonNames struct {
	imports [][]string // the matches of importStatement
	scripts []string   // the paths in strings
	modules []string   // the modules in strings
}

// scannedPython has the names in Python files, by the digest of their text. One command opens its program many times, and scanning is the
// costly part.
var scannedPython = memo.Cache[[sha256.Size]byte, pythonNames]{MaxEntries: 4 * maxFiles}

func scanPython(source []byte) pythonNames {
	digest := sha256.Sum256(source)
	names, isKnown := scannedPython.Get(digest)
	if isKnown {
		return names
	}
	for _, m := range importStatement.FindAllSubmatch(source, -1) {
		var groups []string // copies, so that the cache does not keep the text
		for _, group := range m {
			groups = append(groups, string(group))
		}
		names.imports = append(names.imports, groups)
	}
	for _, m := range literal().FindAllSubmatch(source, -1) {
		for _, name := range fileName().FindAllString(string(m[1]), -1) {
			if command.IsSourceFile(name, nil) && filepath.Ext(name) != ".ipynb" { // notebooks are often output
				names.scripts = append(names.scripts, name)
			}
		}
	}
	for _, m := range moduleName().FindAllSubmatch(source, -1) {
		names.modules = append(names.modules, string(m[1]))
	}
	scannedPython.Put(digest, names)
	return names
}

// importedFiles returns the paths of the files that a Python file imports. Absolute names are looked up
// below the roots. Python does the same for a script that is run, and for a directory that was
// installed in editable mode.
func (n pythonNames) importedFiles(dir string, roots []string) (paths []string) {
	for _, m := range n.imports {
		if list := m[modulesGroup]; list != "" {
			for name := range strings.SplitSeq(list, ",") {
				if words := strings.Fields(name); len(words) > 0 { // import a.b as c
					paths = append(paths, moduleFiles(roots, words[0])...)
				}
			}
			continue
		}
		module := m[fromModuleGroup]
		searchRoots := roots
		if name := strings.TrimLeft(module, "."); name != module { // relative: each dot after the first goes up one directory
			base := dir
			for range len(module) - len(name) - 1 {
				base = filepath.Dir(base)
			}
			module, searchRoots = name, []string{base}
		}
		paths = append(paths, moduleFiles(searchRoots, module)...)
		for name := range strings.SplitSeq(strings.Trim(m[fromNamesGroup], "() \t\r\n"), ",") {
			if words := strings.Fields(name); len(words) > 0 { // it may be a module, too
				paths = append(paths, moduleFiles(searchRoots, strings.TrimPrefix(module+"."+words[0], "."))...)
			}
		}
	}
	return paths
}

var (
	// literal matches Python's comments and strings. The group is a string on one line: the others are mostly documentation.
	literal = lazyregexp.New(`#.*|(?s:""".*?"""|'''.*?''')|("(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*')`)
	// fileName matches a path with an extension.
	fileName = lazyregexp.New(`[\w./-]*\w\.[A-Za-z]+\b`)
	// moduleName matches a module that is imported or run by its name in a string.
	moduleName = lazyregexp.New(`(?:\b(?:import_module|__import__|run_module)\(\s*["']|["']-m["'],\s*["']|\bpython3? -m )([\w.]+)`)
)

// quotedScripts returns the scripts and modules that a Python file names in strings, as in subprocess.run(["python", "eval.py"]).
// Scripts are looked up in dirs, and modules below the roots.
func (n pythonNames) quotedScripts(dirs, roots []string) (paths []string) {
	for _, name := range n.scripts {
		for _, dir := range dirs {
			if path := filepath.Join(dir, name); fileio.IsFile(path) {
				paths = append(paths, path)
			}
		}
	}
	for _, module := range n.modules {
		paths = append(paths, moduleFiles(roots, module)...)
	}
	return paths
}

// moduleFiles returns the files that Python runs to import a module such as a.b: the files of its
// packages, and its own. All come from the first root that has any of them.
func moduleFiles(roots []string, name string) (paths []string) {
	if name == "" {
		return nil
	}
	for _, root := range roots {
		at := root
		for part := range strings.SplitSeq(name, ".") {
			at = filepath.Join(at, part)
			for _, path := range []string{filepath.Join(at, "__init__.py"), at + ".py"} {
				if fileio.IsFile(path) {
					paths = append(paths, path)
					break
				}
			}
		}
		if len(paths) > 0 {
			return paths
		}
	}
	return nil
}

// mainModuleFiles returns the files that python -m runs. The last one is the program.
func mainModuleFiles(roots []string, name string) []string {
	return moduleFiles(roots, name+".__main__")
}

// UnreachableModuleDir returns the directory in which a Python script's own modules are, relative to the directory in which the script is started, if
// Python does not look there: it looks beside the script. It is empty if all are found, or none.
func UnreachableModuleDir(dir, script string) string {
	source, err := os.ReadFile(pathIn(dir, script))
	if err != nil || filepath.Ext(script) != ".py" || strings.Contains(string(source), "sys.path") {
		return ""
	}
	scriptDir := filepath.Dir(pathIn(dir, script))
	for _, m := range importStatement.FindAllSubmatch(source, -1) {
		for name := range strings.SplitSeq(string(m[fromModuleGroup])+string(m[modulesGroup]), ",") {
			name, _, _ = strings.Cut(strings.TrimSpace(name), " ") // import a.b as c
			if len(moduleFiles([]string{scriptDir}, name)) > 0 {
				continue
			}
			if moduleDir := ModuleDir(dir, name); moduleDir != "" {
				return moduleDir
			}
		}
	}
	return ""
}

// ModuleDir returns the directory near dir in which a module of Python is, relative to dir; empty for none.
func ModuleDir(dir, module string) string {
	module, _, _ = strings.Cut(module, ".")
	for _, candidate := range []string{".", "src", ".."} {
		if len(moduleFiles([]string{filepath.Join(dir, candidate)}, module)) > 0 {
			return candidate
		}
	}
	return ""
}
