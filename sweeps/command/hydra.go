package command

import (
	"iter"
	"maps"
	"slices"

	"swath/internal/lazyregexp"
)

// This file writes parameters as Hydra's overrides: +model.lr=0.1. Hydra has its own grammar for values: a,b is two
// values, and 1 is never a text.

// hydraStyle prints values so that Hydra reads them with their types.
var hydraStyle = pyStyle{"null", "True", "False", quoteForHydra}

var (
	hydraWord    = lazyregexp.New(`^[A-Za-z_/.][A-Za-z0-9_/.-]*$`)
	hydraLiteral = lazyregexp.New(`(?i)^(?:null|true|false|nan|inf|[.][0-9_]+(?:e.*)?)$`)
	// beforeQuote matches a quote, with the backslashes before it.
	beforeQuote         = lazyregexp.New(`(\\*)'`)
	trailingBackslashes = lazyregexp.New(`(\\+)$`)
)

// quoteForHydra quotes a text, unless it is a plain word: Hydra accepts the name of a config group's member only without
// quotes.
func quoteForHydra(s string) string {
	if hydraWord().MatchString(s) && !hydraLiteral().MatchString(s) {
		return s
	}
	// Hydra takes a backslash literally, except before a quote.
	return "'" + trailingBackslashes().ReplaceAllString(beforeQuote().ReplaceAllString(s, `$1$1\'`), `$1$1`) + "'"
}

// hydraOverrides writes a parameter as NAME=VALUE, and each parameter of a group as GROUP.NAME=VALUE.
func hydraOverrides(name string, v any) (words []string) {
	for name, v := range leafParams(name, v) {
		words = append(words, name+"="+hydraStyle.format(v))
	}
	return words
}

// leafParams returns a parameter by its name, and each parameter of a group by its path, in order.
func leafParams(name string, v any) iter.Seq2[string, any] {
	return func(yield func(string, any) bool) {
		group, _ := v.(map[string]any)
		if len(group) == 0 {
			yield(name, v)
			return
		}
		for _, key := range slices.Sorted(maps.Keys(group)) {
			for name, v := range leafParams(name+"."+key, group[key]) {
				if !yield(name, v) {
					return
				}
			}
		}
	}
}
