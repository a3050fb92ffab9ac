// Package shell quotes words for a POSIX shell, and splits a command line as one does. The scripts that swath generates and the commands that its hints suggest use the same
// rules, so a name with spaces or quotes stays one argument in both.
package shell

import (
	"slices"
	"strings"

	"swath/internal/lazyregexp"
)

// plainWord matches a word that needs no quotes.
var plainWord = lazyregexp.New(`^[A-Za-z0-9_./:@%+,=-]+$`)

// Quote returns words as a shell reads them, with quotes where they need them.
func Quote(words ...string) string {
	quoted := slices.Clone(words)
	for i, word := range words {
		if !plainWord().MatchString(word) {
			quoted[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}
