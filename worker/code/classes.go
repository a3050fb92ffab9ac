package code

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"swath/internal/fileio"
	"swath/sweeps/command"
)

// This file finds classes of installed packages whose fields are options of a program, such as transformers.TrainingArguments.

// readProgram reads a program together with the files of installed packages that declare some of its options.
func readProgram(files []command.Source) *command.Program {
	program := command.ReadProgram(files)
	var found []class
	seen := map[string]bool{}
	// The file of a class may import further ones, such as its base class.
	for again := true; again; {
		again = false
		for _, name := range program.ImportedClasses() {
			if seen[name] {
				continue
			}
			seen[name] = true
			if c := findClass(name, files, found); c.Text != nil {
				found = append(found, c)
				again = true
			}
		}
		if again {
			program = command.ReadProgram(files, sourcesOf(found)...)
		}
	}
	return program
}

// class is the file of an installed package that defines a class.
type class struct {
	command.Source
	root string // the directory of the package
}

func sourcesOf(found []class) (files []command.Source) {
	for _, c := range found {
		files = append(files, c.Source)
	}
	return files
}

// findClass returns the file that defines a class. The class is imported by one of the program's files, or by the file of another class.
func findClass(name string, files []command.Source, found []class) (c class) {
	for _, f := range files {
		for _, root := range packagesProviding(f.Text, name, "") {
			c = findClassInPackage(name, root)
			if c.Text != nil {
				return c
			}
		}
	}
	for _, f := range found {
		for _, root := range packagesProviding(f.Text, name, f.root) {
			c = findClassInPackage(name, root)
			if c.Text != nil {
				return c
			}
		}
	}
	return c
}

// packagesProviding returns the directories of the installed packages from which a file imports a name. own is the package of the file itself.
func packagesProviding(source []byte, name, own string) (roots []string) {
	for _, m := range importStatement.FindAllSubmatch(source, -1) {
		module, imported := string(m[fromModuleGroup]), string(m[fromNamesGroup])
		names := strings.FieldsFunc(imported, func(r rune) bool { return strings.ContainsRune("(), \t\r\n", r) })
		if !slices.Contains(names, name) {
			continue
		}
		from, _, _ := strings.Cut(module, ".")
		if from == "" { // a relative import
			return []string{own}
		}
		roots = append(roots, packageRoots(from)...)
	}
	return roots
}

// packageRoots returns the directories of an installed package. It may be on PYTHONPATH, or be reached through a .pth file or the import
// hook of an editable installation.
func packageRoots(name string) (roots []string) {
	for _, dir := range filepath.SplitList(os.Getenv("PYTHONPATH")) {
		roots = append(roots, filepath.Join(dir, name))
	}
	// An import hook has a line such as MAPPING = {'name': '/src/name'}.
	mapped := regexp.MustCompile(`(?m)^MAPPING\b.*["']` + regexp.QuoteMeta(name) + `["']: *["']([^"']+)["']`)
	for _, site := range sitePackagesDirs() {
		roots = append(roots, filepath.Join(site, name))
		entries, _ := os.ReadDir(site) // an unreadable directory has no packages
		for _, e := range entries {
			isHook := strings.HasPrefix(e.Name(), "__editable__") && filepath.Ext(e.Name()) == ".py"
			if !isHook && filepath.Ext(e.Name()) != ".pth" {
				continue
			}
			text, _ := os.ReadFile(filepath.Join(site, e.Name())) // an unreadable file names nothing
			if m := mapped.FindSubmatch(text); m != nil {
				roots = append(roots, string(m[1]))
			}
			for line := range strings.Lines(string(text)) {
				if dir := strings.TrimSpace(line); !isHook && dir != "" { // comments and import statements name no directory
					roots = append(roots, filepath.Join(pathIn(site, dir), name))
				}
			}
		}
	}
	return slices.DeleteFunc(roots, func(root string) bool { return !fileio.IsDir(root) })
}

// sitePackagesDirs returns the directories in which the Python that runs programs finds installed packages.
func sitePackagesDirs() (dirs []string) {
	for _, name := range []string{"python", "python3"} {
		if python, err := exec.LookPath(name); err == nil {
			dirs = append(dirs, sitePackagesIn(filepath.Dir(filepath.Dir(python)))...)
		}
	}
	return dirs
}

// findClassInPackage returns the file of a package that defines a class. Files near the top come first.
func findClassInPackage(name, root string) class {
	const maxSearched = 1000 // files
	if root == "" {
		return class{}
	}
	head := regexp.MustCompile(`(?m)^class ` + regexp.QuoteMeta(name) + `\b`)
	for dirs, seen := []string{root}, 0; len(dirs) > 0 && seen < maxSearched; dirs = dirs[1:] {
		entries, _ := os.ReadDir(dirs[0]) // a directory that cannot be read has nothing
		for _, e := range entries {
			path := filepath.Join(dirs[0], e.Name())
			if e.IsDir() {
				dirs = append(dirs, path)
			}
			if filepath.Ext(path) != ".py" {
				continue
			}
			seen++
			if text, err := os.ReadFile(path); err == nil && head.Match(text) {
				return class{command.Source{Name: filepath.Base(path), Text: text}, root}
			}
		}
	}
	return class{}
}
