package main

import (
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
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

// TestMessagesUseStandardTerms checks the string literals of the product. A literal without a space is a name, and is not checked.
func TestMessagesUseStandardTerms(t *testing.T) {
	patterns := map[*regexp.Regexp]string{}
	var all []string
	for word, standard := range nonstandardTerms {
		patterns[regexp.MustCompile(`(?i)\b(?:`+word+`)\b`)] = standard
		all = append(all, word)
	}
	anyTerm := regexp.MustCompile(`\b(?:` + strings.Join(all, "|") + `)\b`)

	checked := 0
	err := filepath.WalkDir(".", func(path string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case e.IsDir() && (path == "test" || e.Name() == "testdata" || e.Name() == "node_modules" || path != "." && e.Name()[0] == '.'):
			return filepath.SkipDir
		case !strings.HasSuffix(path, ".go"), strings.HasSuffix(path, "_test.go"), strings.HasSuffix(path, ".pb.go"):
			return nil
		}
		source, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		file := token.NewFileSet().AddFile(path, -1, len(source))
		var s scanner.Scanner
		s.Init(file, source, nil, 0)
		for pos, kind, literal := s.Scan(); kind != token.EOF; pos, kind, literal = s.Scan() {
			if kind != token.STRING || !strings.Contains(literal, " ") {
				continue
			}
			text, err := strconv.Unquote(literal)
			if err != nil {
				return err
			}
			checked++
			text = strings.ToLower(strings.Join(strings.Fields(releasedTerms.ReplaceAllString(text, "")), " "))
			for _, word := range anyTerm.FindAllString(text, -1) {
				for pattern, standard := range patterns {
					if pattern.MatchString(word) {
						t.Errorf("%s: write %s instead of %q", file.Position(pos), standard, word)
					}
				}
			}
		}
		return nil
	})
	if err != nil || checked < 1000 {
		t.Fatalf("checked %d literals: %v", checked, err)
	}
}
