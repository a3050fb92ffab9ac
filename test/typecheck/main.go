// Typecheck checks that the module and its tests have no type errors on other platforms, in a tenth of the time that compiling takes. It checks
// neither assembly nor linking.
//
//	go run ./test/typecheck -tags e2e,system darwin/arm64 windows/amd64
package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
)

func main() {
	tags := flag.String("tags", "", "comma-separated build `tags`")
	flag.Parse()
	problems := make([]error, flag.NArg())
	var platforms sync.WaitGroup
	for i, platform := range flag.Args() {
		platforms.Go(func() { problems[i] = check(".", platform, *tags) })
	}
	platforms.Wait()
	if err := errors.Join(problems...); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// listedPackage is a package as `go list` describes it. With tests, its import path is followed by the name of the test binary.
type listedPackage struct {
	ImportPath, Dir string
	GoFiles         []string
	ImportMap       map[string]string
	DepOnly         bool
}

// check returns the type errors of the module in dir on a platform, such as windows/amd64.
func check(dir, platform, tags string) error {
	goos, goarch, _ := strings.Cut(platform, "/")
	list := exec.Command("go", "list", "-deps", "-test", "-tags", tags, "-json=ImportPath,Dir,GoFiles,ImportMap,DepOnly", "./...")
	list.Dir = dir
	list.Stderr = os.Stderr
	list.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS="+goos, "GOARCH="+goarch)
	out, err := list.Output()
	if err != nil {
		return fmt.Errorf("%s: go list: %w", platform, err)
	}
	var problems []error
	checked := map[string]*types.Package{"unsafe": types.Unsafe}
	for packages := json.NewDecoder(bytes.NewReader(out)); packages.More(); { // a package follows its dependencies
		var p listedPackage
		if err := packages.Decode(&p); err != nil {
			return err
		}
		if isGenerated := strings.HasSuffix(p.ImportPath, ".test"); isGenerated || p.ImportPath == "unsafe" {
			continue
		}
		files, err := p.parse()
		if err != nil {
			return err
		}
		config := types.Config{
			IgnoreFuncBodies: p.DepOnly,
			Sizes:            types.SizesFor("gc", goarch),
			Importer:         importer{checked, p.ImportMap},
			Error:            func(err error) { problems = append(problems, fmt.Errorf("%s: %w", platform, err)) },
		}
		path, _, _ := strings.Cut(p.ImportPath, " ")
		checked[p.ImportPath], _ = config.Check(path, positions, files, nil) // config.Error collects all errors
	}
	return errors.Join(problems...)
}

// The platforms share most files, so each is parsed once.
var (
	positions = token.NewFileSet()
	parsers   sync.Map // by file name
)

func (p listedPackage) parse() (files []*ast.File, err error) {
	for _, name := range p.GoFiles {
		name = filepath.Join(p.Dir, name)
		parse, _ := parsers.LoadOrStore(name, sync.OnceValues(func() (*ast.File, error) {
			return parser.ParseFile(positions, name, nil, parser.SkipObjectResolution)
		}))
		file, err := parse.(func() (*ast.File, error))()
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	return files, nil
}

// importer resolves the imports of one package.
type importer struct {
	packages map[string]*types.Package
	variants map[string]string // vendored packages, and those that are compiled again for a test
}

func (i importer) Import(path string) (*types.Package, error) {
	return i.packages[cmp.Or(i.variants[path], path)], nil
}
