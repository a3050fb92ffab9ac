package code

import (
	"context"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"swath/internal/environ"
	"swath/internal/fileio"
	"swath/internal/lazyregexp"
	"swath/internal/memo"
)

// This file finds the installed packages that a program imports. python/swath/_inputs.py does the same for Python functions.

// ignoredPackages do not affect results, and installers often upgrade them on the side.
var ignoredPackages = []string{"swath", "cloudpickle", "pip", "setuptools", "packaging", "typing_extensions", "six", "certifi", "tqdm"}

var (
	// metadataDir matches the name and the version of a package, without a build label such as +cu121.
	metadataDir     = lazyregexp.New(`^(\w[^-]*)-([^-+]+).*\.(?:dist|egg)-info$`)
	firstWord       = lazyregexp.New(`^\w+`)
	dottedName      = lazyregexp.New(`[\w.]+`)
	editableInstall = lazyregexp.New(`"editable":\s*true`)
)

// Interpreter is a Python interpreter whose packages are read again and again. Its methods may be called by any goroutine.
type Interpreter struct {
	searchPath func() []string

	mu      sync.Mutex
	digest  string          // of the program that modules belongs to
	modules map[string]bool // see Program.foreignModules
}

// NewInterpreter returns the interpreter at a path. It is started at most once, in dir and with env.
func NewInterpreter(python, dir string, env []string) *Interpreter {
	return &Interpreter{searchPath: sync.OnceValue(func() []string {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		cmd := exec.CommandContext(ctx, python, "-c", `import sys; print("", *sys.path, sep="\n")`)
		cmd.Dir, cmd.WaitDelay = dir, time.Second
		cmd.Env = append(environ.DropUnset(env), "PYTHONIOENCODING=utf-8")
		out, _ := cmd.Output() // then no package is known, and the trial reports what is wrong with its interpreter
		return slices.DeleteFunc(strings.Split(strings.ReplaceAll(string(out), "\r", ""), "\n"), func(line string) bool { return !filepath.IsAbs(line) })
	})}
}

// ImportedPackages returns [sweeps.Provenance.Packages] for a program, whose current digest the caller has read.
func (in *Interpreter) ImportedPackages(p *Program, digest string) string {
	in.mu.Lock()
	if in.digest != digest {
		in.digest, in.modules = digest, p.foreignModules()
	}
	modules := in.modules
	in.mu.Unlock()
	if len(modules) == 0 {
		return ""
	}
	found := map[string]string{}
	searchPath := in.searchPath()
	for i, dir := range searchPath {
		installed := installedPackages(dir)
		for module := range modules {
			topLevel, _, _ := strings.Cut(module, ".")
			for _, pkg := range installed[topLevel] {
				if found[pkg.name] == "" && pkg.provides(module) && moduleFiles(searchPath[:i], module) == nil { // an earlier directory hides this one
					found[pkg.name] = pkg.name + "==" + pkg.version
				}
			}
		}
	}
	return strings.Join(slices.Sorted(maps.Values(found)), " ")
}

// foreignModules returns the full names that the program's Python files import, except its own. The last part of a name may be no module.
func (p *Program) foreignModules() map[string]bool {
	modules := map[string]bool{}
	for _, path := range p.Files() {
		if filepath.Ext(path) != ".py" {
			continue
		}
		source, _ := os.ReadFile(path) // a file that is gone imports nothing
		for _, m := range scanPython(source).imports {
			for name := range strings.SplitSeq(m[fromNamesGroup]+m[modulesGroup], ",") {
				if strings.Trim(name, ") \t\r\n") == "" { // after a trailing comma
					continue
				}
				name = dottedName().FindString(name)
				if from := m[fromModuleGroup]; from != "" {
					name = from + "." + name
				}
				modules[name] = true
			}
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(modules, func(name string, _ bool) bool {
		return name == "" || name[0] == '.' || moduleFiles(p.roots, name) != nil
	})
	return modules
}

type installedPackage struct{ name, version, metadataDir string }

// provides reports whether a package has a module whose top level it has. Unrelated packages share a namespace such as google, which is a
// directory without an __init__.py.
func (pkg installedPackage) provides(module string) bool {
	site := filepath.Dir(pkg.metadataDir)
	name := ""
	for part := range strings.SplitSeq(module, ".") {
		name = path.Join(name, part)
		dir := filepath.Join(site, name)
		if !fileio.IsDir(dir) || fileio.IsFile(filepath.Join(dir, "__init__.py")) {
			break
		}
	}
	if !strings.Contains(name, "/") {
		return true
	}
	record, err := os.ReadFile(filepath.Join(pkg.metadataDir, "RECORD")) // without it, the package cannot be ruled out
	files := "\n" + string(record)
	return err != nil || strings.Contains(files, "\n"+name+"/") || strings.Contains(files, "\n"+name+".")
}

// packageListing has the packages of a directory by the top-level modules that they provide.
type packageListing struct {
	modified time.Time // of the directory
	packages map[string][]installedPackage
}

var packageListings = memo.Cache[string, packageListing]{MaxEntries: 1000}

// installationTime is how long a directory's listing is not cached after a change. The installer may still be writing the metadata, and
// another change may get the same time.
const installationTime = 2 * time.Second

// installedPackages returns the packages in a directory by their modules. It lists the directory only if that has changed.
func installedPackages(dir string) map[string][]installedPackage {
	st, err := os.Stat(dir)
	if err != nil {
		return nil
	}
	if known, has := packageListings.Get(dir); has && known.modified.Equal(st.ModTime()) {
		return known.packages
	}
	isSettled := time.Since(st.ModTime()).Abs() > installationTime
	packages := map[string][]installedPackage{}
	entries, _ := os.ReadDir(dir) // Python cannot import what is unreadable
	for _, entry := range entries {
		m := metadataDir().FindStringSubmatch(entry.Name())
		if m == nil {
			continue
		}
		metadata := filepath.Join(dir, entry.Name())
		pkg := installedPackage{strings.ReplaceAll(strings.ToLower(m[1]), ".", "_"), m[2], metadata}
		// The version of an editable installation says nothing about its code, and may change with each commit.
		origin, _ := os.ReadFile(filepath.Join(metadata, "direct_url.json")) // most packages have none
		if slices.Contains(ignoredPackages, pkg.name) || editableInstall().Match(origin) {
			continue
		}
		for _, module := range topLevelModules(pkg.name, metadata) {
			packages[module] = append(packages[module], pkg)
		}
	}
	if isSettled {
		packageListings.Put(dir, packageListing{st.ModTime(), packages})
	}
	return packages
}

// topLevelModules returns the modules that a package provides.
func topLevelModules(name, metadata string) (modules []string) {
	for _, file := range []string{"top_level.txt", "RECORD"} {
		text, err := os.ReadFile(filepath.Join(metadata, file))
		if err != nil {
			continue
		}
		for line := range strings.Lines(string(text)) {
			if module := firstWord().FindString(line); !slices.Contains(modules, module) {
				modules = append(modules, strings.Clone(module)) // a copy, so that the cache does not keep the text
			}
		}
		return modules
	}
	return []string{name}
}
