// Summary reads the output of `go test -json`, and prints what `go test` would print, followed by the slowest packages and tests.
//
// It fails if a test or a build fails, and also where `go test` would pass without having tested anything: if a test is skipped that is
// not in the list of allowed skips, or if no test of a package matches -run or -fuzz.
//
//	go test -json ./... | go run ./test/summary -skips test/skips.txt
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
)

func main() {
	skips := flag.String("skips", "", "`file` that lists the allowed skips; without it, no test may be skipped")
	missing := flag.String("missing", "", "space-separated `names` of what this machine lacks, as in the list of skips")
	passed := flag.String("passed", "", "append the package and name of each passed test to this `file`")
	verbose := flag.Bool("v", false, "print the output of all tests")
	flag.Parse()
	if err := run(*skips, strings.Fields(*missing), *passed, *verbose); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(skipsFile string, missing []string, passedFile string, verbose bool) error {
	s := summary{out: os.Stdout, verbose: verbose}
	if skipsFile != "" {
		list, err := os.ReadFile(skipsFile)
		if err != nil {
			return err
		}
		if s.allowedSkips, err = parseSkips(string(list), missing); err != nil {
			return fmt.Errorf("%s: %w", skipsFile, err)
		}
	}
	err := s.summarize(os.Stdin)
	return errors.Join(err, appendLines(passedFile, s.passedTests))
}

// appendLines appends the lines to a file, in sorted order. It does nothing if the name is empty.
func appendLines(name string, lines []string) error {
	if name == "" {
		return nil
	}
	slices.Sort(lines)
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	if len(lines) > 0 {
		_, err = f.WriteString(strings.Join(lines, "\n") + "\n")
	}
	return errors.Join(err, f.Close())
}
