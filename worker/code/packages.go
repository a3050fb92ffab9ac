package code

import (
	"context"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"swath/internal/environ"
	"swath/internal/lazyregexp"
	"swath/internal/memo"
)

// This file finds the installed packages that a program imports, by the rules that python/swath/_inputs.py has for Python functions.

// ignoredPackages do not affect results, and installers often upgrade them on the side.
var ignoredPackages = []string{"swath", "cloudpickle", "pip", "setuptools", "packaging", "typing_extensions", "six", "certifi", "tqdm"}

var (
	// metadataDir matches the name and the version of a package, without a build label such as +cu121.
	metadataDir     = lazyregexp.New(`^(\w[^-]*)-([^-+]+).*\.(?:dist|egg)-info$`)
	firstWord       = lazyregexp.New(`^\w+`)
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
	for _, dir := range slices.Backward(in.searchPath()) { // an earlier directory hides the later ones
		installed := installedPackages(dir)
		for module := range modules {
			for _, pkg := range installed[module] {
				found[pkg.name] = pkg.name + "==" + pkg.version
			}
		}
	}
	return strings.Join(slices.Sorted(maps.Values(found)), " ")
}

// foreignModules returns the top-level modules that the program's Python files import, except its own.
func (p *Program) foreignModules() map[string]bool {
	modules := map[string]bool{}
	for _, path := range p.Files() {
		if filepath.Ext(path) != ".py" {
			continue
		}
		source, _ := os.ReadFile(path) // a file that is gone imports nothing
		for _, m := range scanPython(source).imports {
			for name := range strings.SplitSeq(m[fromModuleGroup]+m[modulesGroup], ",") {
				modules[firstWord().FindString(strings.TrimSpace(name))] = true
			}
		}
	}
	maps.DeleteFunc(modules, func(name string, _ bool) bool { return name == "" || moduleFiles([]string{p.mainDir}, name) != nil })
	return modules
}

type installedPackage struct{ name, version string }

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
		pkg := installedPackage{strings.ReplaceAll(strings.ToLower(m[1]), ".", "_"), m[2]}
		metadata := filepath.Join(dir, entry.Name())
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
