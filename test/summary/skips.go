package main

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// allowedSkip is a line of the list of skips. test/skips.txt describes the format.
type allowedSkip struct {
	test   string // a pattern for the name of the top-level test
	reason string // a part of the message that the test gives to t.Skip
}

// parseSkips returns the skips of the list that are allowed on a machine that lacks the given things.
func parseSkips(list string, missing []string) (allowed []allowedSkip, err error) {
	for i, line := range strings.Split(list, "\n") {
		fields := strings.Fields(line)
		if len(fields) == 0 || strings.HasPrefix(fields[0], "#") {
			continue
		}
		if len(fields) < 3 {
			return nil, fmt.Errorf("line %d: want a condition, a test and a reason", i+1)
		}
		if fields[0] == "always" || slices.Contains(missing, fields[0]) {
			allowed = append(allowed, allowedSkip{test: fields[1], reason: strings.Join(fields[2:], " ")})
		}
	}
	return allowed, nil
}

func (a allowedSkip) matches(test, output string) bool {
	top, _, _ := strings.Cut(test, "/")
	ok, err := path.Match(a.test, top)
	return err == nil && ok && strings.Contains(output, a.reason)
}
