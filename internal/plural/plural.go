// Package plural writes a number with its noun, so that messages never say "1 trials".
package plural

import "fmt"

// Count returns the number followed by the noun, which must form its plural with an s.
func Count[N int | int64](n N, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}
