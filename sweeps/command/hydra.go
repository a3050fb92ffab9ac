package command

import (
	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/sweeps/pyformat"
)

// This file writes parameters as Hydra's overrides: +model.lr=0.1. Hydra has its own grammar for values: a,b is two
// values, and 1 is never a text.

// hydraStyle prints values so that Hydra reads them with their types.
var hydraStyle = pyformat.Style{Null: "null", True: "True", False: "False", Quote: quoteForHydra}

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
	for name, v := range sweeps.LeafParams(name, v) {
		words = append(words, name+"="+hydraStyle.Format(v))
	}
	return words
}
