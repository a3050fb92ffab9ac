package main

import (
	"go/ast"
	"go/scanner"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// nonstandardTerms maps words that the project once used to the standard term. It has only words that are wrong in any context.
var nonstandardTerms = map[string]string{
	`folders?`:                 "directory",
	`people|persons?`:          "user",
	`verbs?`:                   "command",
	`(?:go|goes|gone|went) on`: "continue or resume",
	`mend(?:s|ed|ing)?`:        "fix",
	`processors?`:              "CPU",
	`trainings`:                "training runs",
	`data sets?`:               "dataset",
	`whole numbers?`:           "integer",
	`settings files?`:          "config file",
	`web hooks?`:               "webhook",
	`news`:                     "notification",
	`signs? of life`:           "heartbeat",
	`limits? on results`:       "metric constraint",
	`in doubt`:                 "ambiguous",
	`by (?:itself|themselves)`: "automatically",
}

// releasedTerms matches released names, and texts that released versions wrote and that are still read.
var releasedTerms = regexp.MustCompile(`folder:|--people\b|^folder 1\n$|^in doubt$|best trial: in doubt`)

// forEachToken calls visit for each string literal and comment of the Go files that are not generated.
func forEachToken(t *testing.T, visit func(at token.Position, kind token.Token, literal string)) {
	t.Helper()
	err := filepath.WalkDir(".", func(path string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case e.IsDir() && (e.Name() == "testdata" || e.Name() == "node_modules" || path != "." && e.Name()[0] == '.'):
			return filepath.SkipDir
		case !strings.HasSuffix(path, ".go"), strings.HasSuffix(path, ".pb.go"):
			return nil
		}
		source, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		file := token.NewFileSet().AddFile(path, -1, len(source))
		var s scanner.Scanner
		s.Init(file, source, nil, scanner.ScanComments)
		for pos, kind, literal := s.Scan(); kind != token.EOF; pos, kind, literal = s.Scan() {
			if kind == token.STRING || kind == token.COMMENT {
				visit(file.Position(pos), kind, literal)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

var anyNonstandardTerm = regexp.MustCompile(`\b(?:` + strings.Join(slices.Sorted(maps.Keys(nonstandardTerms)), "|") + `)\b`)

// checkTerms reports the nonstandard terms of a text.
func checkTerms(t *testing.T, at token.Position, text string) {
	t.Helper()
	text = strings.ToLower(strings.Join(strings.Fields(releasedTerms.ReplaceAllString(text, "")), " "))
	for _, word := range anyNonstandardTerm.FindAllString(text, -1) {
		for pattern, standard := range nonstandardTerms {
			if regexp.MustCompile(`^(?:` + pattern + `)$`).MatchString(word) {
				t.Errorf("%s: write %s instead of %q", at, standard, word)
			}
		}
	}
}

// TestMessagesUseStandardTerms checks the string literals of the product. A literal without a space is a name, and is not checked.
func TestMessagesUseStandardTerms(t *testing.T) {
	checked := 0
	forEachToken(t, func(at token.Position, kind token.Token, literal string) {
		if kind != token.STRING || !strings.Contains(literal, " ") || strings.HasPrefix(at.Filename, "test/") || strings.HasSuffix(at.Filename, "_test.go") {
			return
		}
		text, err := strconv.Unquote(literal)
		if err != nil {
			t.Fatalf("%s: %v", at, err)
		}
		checked++
		checkTerms(t, at, text)
	})
	if checked < 1000 {
		t.Fatalf("checked only %d literals", checked)
	}
}

// quotedInComment matches what a comment cites: quoted text, code, a link to an identifier, and the identifier that a doc comment starts with.
var quotedInComment = regexp.MustCompile("\"[^\"]*\"|`[^`]*`|\\[[\\w.*]+\\]|\\w\\.[A-Z]\\w*|^// \\w+ (?:is|are|has|returns|reports|names)\\b")

// TestCommentsUseStandardTerms checks the comments of the product and of its tests.
func TestCommentsUseStandardTerms(t *testing.T) {
	checked := 0
	forEachToken(t, func(at token.Position, kind token.Token, literal string) {
		if kind == token.COMMENT {
			checked++
			checkTerms(t, at, quotedInComment.ReplaceAllString(literal, ""))
		}
	})
	if checked < 1000 {
		t.Fatalf("checked only %d comments", checked)
	}
}

// releasedNames keep a nonstandard term, because other programs use them, or gob encodes them.
var releasedNames = []string{"ListPeople", "Verb", "WholeFolder"}

var wordOfName = regexp.MustCompile(`[A-Z]?[a-z]+`)

// TestNamesUseStandardTerms checks identifiers and file names, except those of the released API.
func TestNamesUseStandardTerms(t *testing.T) {
	// File names have no word boundaries, so a term counts at either end.
	terms := strings.ReplaceAll(strings.Join(slices.Sorted(maps.Keys(nonstandardTerms)), "|"), " ", "_")
	termInFileName := regexp.MustCompile(`/(?:` + terms + `)\w*\.go$|(?:` + terms + `)(?:_\w+)?\.go$`)
	filesByName := map[string][]string{}
	for _, s := range sources(t) {
		if termInFileName.MatchString("/" + s.file) {
			t.Errorf("%s: the file name has a nonstandard term", s.file)
		}
		// Selectors and keys are skipped, because they may name what a library or the API declares.
		references := map[ast.Node]bool{}
		ast.Inspect(s.ast, func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.File:
				return !ast.IsGenerated(node)
			case *ast.SelectorExpr:
				references[node.Sel] = true
			case *ast.KeyValueExpr:
				references[node.Key] = true
			case *ast.Ident:
				if !references[node] && !slices.Contains(releasedNames, node.Name) {
					filesByName[node.Name] = append(filesByName[node.Name], s.file)
				}
			}
			return true
		})
	}
	for name, files := range filesByName {
		checkTerms(t, token.Position{Filename: files[0] + ": " + name}, "name "+strings.Join(wordOfName.FindAllString(name, -1), " "))
	}
}

// releasedTextInOtherLanguages matches the released keys and messages that keep a nonstandard term. The sentence about a "folder" is
// in trial.py, whose text is the code version of stored sweeps.
var releasedTextInOtherLanguages = regexp.MustCompile(`\bin_doubt\b|Swath-Person|in a folder that the caller|no Go on the PATH`)

// TestOtherLanguagesUseStandardTerms checks all text of the dashboard, the Python module and the examples. In .proto files, it checks
// only comments, because the names are released.
func TestOtherLanguagesUseStandardTerms(t *testing.T) {
	for _, pattern := range []string{
		"web/src/*.*", "web/src/*/*", "web/test/*.mjs", "python/*.py", "python/swath/*.py",
		"examples/*.md", "examples/*/*.*", "examples/*/*/*.py", "proto/swath/v1/*.proto",
	} {
		files, err := filepath.Glob(pattern)
		if err != nil || len(files) == 0 {
			t.Errorf("%s matches no file: %v", pattern, err)
		}
		for _, file := range files {
			source, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for i, line := range strings.Split(string(source), "\n") {
				if filepath.Ext(file) == ".proto" {
					_, line, _ = strings.Cut(line, "//")
				} else {
					line = splitNames(releasedTextInOtherLanguages.ReplaceAllString(line, ""))
				}
				checkTerms(t, token.Position{Filename: file, Line: i + 1}, line)
			}
		}
	}
}

var camelCaseBoundary = regexp.MustCompile(`([a-z])([A-Z])`)

// splitNames separates the words of the names in a line of code. Without colons, a typed parameter cannot pass for the prefix "folder:".
func splitNames(line string) string {
	return strings.NewReplacer("_", " ", ":", ";").Replace(camelCaseBoundary.ReplaceAllString(line, "$1 $2"))
}
