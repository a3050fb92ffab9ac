package analysis

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// rankingFiles decide the winners, the added seeds, and which models are deleted.
var rankingFiles = []string{
	"configuration.go", "duplicatetrials.go", "estimate.go", "feasibility.go", "freshseeds.go", "noise.go", "otherseeds.go", "partranking.go", "population.go",
	"raceranking.go", "ranking.go", "retention.go", "roles.go", "score.go", "seedcheck.go", "seedranking.go", "seeds.go", "settle.go", "settlecost.go", "winner.go",
}

func TestRankingDoesNotDependOnText(t *testing.T) {
	names, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	positions := token.NewFileSet()
	var files []*ast.File
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(positions, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	// Loading the imports would take seconds. Without them, the checker reports errors, but still resolves the package's own names,
	// except the methods of values that come from an imported function.
	info := &types.Info{Uses: map[*ast.Ident]types.Object{}}
	config := types.Config{Error: func(error) {}}
	pkg, _ := config.Check("analysis", positions, files, info)

	checked := map[string]bool{}
	for name, object := range info.Uses {
		use, declaration := positions.Position(name.Pos()), positions.Position(object.Pos())
		if object.Pkg() != pkg || !slices.Contains(rankingFiles, use.Filename) {
			continue
		}
		checked[use.Filename] = true
		if !slices.Contains(rankingFiles, declaration.Filename) {
			t.Errorf("%s: the ranking uses %s from %s", use, name.Name, declaration.Filename)
		}
	}
	for _, name := range rankingFiles {
		if !checked[name] {
			t.Errorf("%s was not checked; was it renamed?", name)
		}
	}
}
