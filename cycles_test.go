package main

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestNoImportCycles does for Python and TypeScript what the compiler does for Go. Imports of types and imports inside functions count.
func TestNoImportCycles(t *testing.T) {
	for language, imports := range map[string]map[string][]string{"Python": pythonImports(t), "TypeScript": typeScriptImports(t)} {
		if len(imports) == 0 {
			t.Fatalf("found no imports in %s", language)
		}
		checked := map[string]bool{}
		var visit func(module string, importers []string)
		visit = func(module string, importers []string) {
			if i := slices.Index(importers, module); i >= 0 {
				t.Errorf("%s has an import cycle: %s -> %s", language, strings.Join(importers[i:], " -> "), module)
			}
			if checked[module] {
				return
			}
			checked[module] = true
			for _, imported := range imports[module] {
				visit(imported, append(importers, module))
			}
		}
		for module := range imports {
			visit(module, nil)
		}
	}
}

// pythonImports returns the modules that each module imports.
func pythonImports(t *testing.T) map[string][]string {
	statement := regexp.MustCompile(`(?m)^ *from \.(?:(\w+) import| import (\([^)]*|[\w, ]+))`)
	name := regexp.MustCompile(`\w+`)
	imports := map[string][]string{}
	for _, file := range globFiles(t, "python/swath/*.py") {
		module := strings.TrimSuffix(filepath.Base(file), ".py")
		for _, m := range statement.FindAllStringSubmatch(readFile(t, file), -1) {
			imports[module] = append(imports[module], name.FindAllString(m[1]+" "+m[2], -1)...)
		}
	}
	return imports
}

// typeScriptImports returns the modules that each module of the dashboard imports, as paths without an extension.
func typeScriptImports(t *testing.T) map[string][]string {
	statement := regexp.MustCompile(`from '(\.[^']+)'`)
	imports := map[string][]string{}
	for _, file := range globFiles(t, "web/src/*/*.ts*") {
		module := strings.TrimSuffix(file, filepath.Ext(file))
		for _, m := range statement.FindAllStringSubmatch(readFile(t, file), -1) {
			imports[module] = append(imports[module], filepath.Join(filepath.Dir(file), m[1]))
		}
	}
	return imports
}

func globFiles(t *testing.T, pattern string) []string {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	return files
}
