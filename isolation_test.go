package main

import (
	"go/ast"
	"go/types"
	"maps"
	"slices"
	"strings"
	"testing"
)

// mentions reports whether a node has one of the qualified names.
func mentions(node ast.Node, names ...string) (found bool) {
	ast.Inspect(node, func(n ast.Node) bool {
		if selector, is := n.(*ast.SelectorExpr); is {
			_, isQualified := selector.X.(*ast.Ident)
			found = found || (isQualified && slices.Contains(names, types.ExprString(selector)))
		}
		return !found
	})
	return found
}

// readsMachine reports whether a file reads the environment or runs a program, itself or through one of the packages in readers.
func readsMachine(t *testing.T, s source, readers map[string]bool) bool {
	importsReader := slices.ContainsFunc(s.imports(t), func(imported string) bool { return readers[imported] })
	return importsReader || mentions(s.ast, "os.Getenv", "os.LookupEnv", "os.Environ", "os.ExpandEnv", "os.UserHomeDir", "os.UserCacheDir", "os.UserConfigDir")
}

func isolatesTests(decl ast.Decl) bool {
	fn, is := decl.(*ast.FuncDecl)
	return is && fn.Name.Name == "TestMain" && mentions(fn, "testutil.Main", "testutil.Isolate", "harness.Main")
}

func TestPackagesThatReadTheMachineIsolateTheirTests(t *testing.T) {
	files := slices.DeleteFunc(slices.Clone(sources(t)), func(s source) bool {
		return s.pkg == "internal/testutil" || strings.Contains(s.file, "/testdata/")
	})
	readers := map[string]bool{"os/exec": true}
	for count := 0; count < len(readers); {
		count = len(readers)
		for _, s := range files {
			if !s.test() && !readers[module+"/"+s.pkg] && readsMachine(t, s, readers) {
				readers[module+"/"+s.pkg] = true
			}
		}
	}
	exposed, isolated := map[string]bool{}, map[string]bool{}
	for _, s := range files {
		if !s.test() {
			continue
		}
		if readers[module+"/"+s.pkg] || readsMachine(t, s, readers) {
			exposed[s.pkg] = true
		}
		isolated[s.pkg] = isolated[s.pkg] || slices.ContainsFunc(s.ast.Decls, isolatesTests)
	}
	for _, pkg := range slices.Sorted(maps.Keys(exposed)) {
		if !isolated[pkg] {
			t.Errorf("the tests of %s can read the environment or run programs: add `func TestMain(m *testing.M) { testutil.Main(m) }`", pkg)
		}
	}
}
