// Package lazyregexp compiles regular expressions on first use, so that rarely used patterns do not slow down the start of swath.
package lazyregexp

import (
	"regexp"
	"sync"
)

// New returns a regular expression that is compiled when it is first asked for. A process begins for
// every trial of a built-in trainer, and patterns for rare cases would take a tenth of its start.
func New(expr string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expr) })
}
