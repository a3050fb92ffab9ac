package sweeps

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"swath/internal/lazyregexp"
)

// Artifact is the record of a file that a trial left in its artifact directory, such as an image.
type Artifact struct {
	Ref    AttemptRef // the attempt that wrote it last
	Name   string     // path in the directory, with slashes
	Size   int64      // in bytes
	Saved  time.Time  // when the coordinator took it
	Worker string     // name of the worker that has it in its home
	// Kept says that the coordinator has the content. Of a large file the coordinator has only this record.
	Kept bool
}

// ReplacedDir returns the directory among a trial's artifacts that keeps the files of a result that a rerun has replaced.
func ReplacedDir(attempt int) string { return "replaced/" + strconv.Itoa(attempt) + "/" }

var replacedName = lazyregexp.New(`^replaced/[0-9]+/`)

// IsReplaced reports whether the artifact is in a [ReplacedDir].
func (a Artifact) IsReplaced() bool { return replacedName().MatchString(a.Name) }

var replacedModel = lazyregexp.New(`^replaced/\d+/checkpoint(?:-\d+)?/`)

// IsReplacedModel reports whether the artifact is a file of a checkpoint in a [ReplacedDir].
func (a Artifact) IsReplacedModel() bool { return replacedModel().MatchString(a.Name) }

// MinLinkedArtifact is the size in bytes from which a worker offers an artifact before it sends the content. A coordinator on the same
// machine then links the file instead of storing a copy.
const MinLinkedArtifact = 1 << 20

// stepInName matches the word and the number in a name such as samples/epoch-12.png.
var stepInName = lazyregexp.New(`(?i)(?:^|[^\pL\pN])(epoch|step|iteration|iter|ep)s?[-_= .]*([0-9]{1,18})`)

// Step returns the number of the epoch or step that the artifact's name contains. unit says which of the two it is;
// it is empty if the name contains neither.
func (a Artifact) Step() (unit string, n int64) {
	all := stepInName().FindAllStringSubmatch(a.Name, -1)
	if len(all) == 0 {
		return "", 0
	}
	last := all[len(all)-1]
	word, digits := last[1], last[2]
	n, _ = strconv.ParseInt(digits, 10, 64) // the pattern allows 18 digits, which fit
	unit = "step"
	if strings.HasPrefix(strings.ToLower(word), "ep") {
		unit = "epoch"
	}
	return unit, n
}

// Series is the artifact's name with a * for the number of its epoch or step: artifacts of one series show the
// same thing at different times.
func (a Artifact) Series() string {
	all := stepInName().FindAllStringSubmatchIndex(a.Name, -1)
	if len(all) == 0 {
		return a.Name
	}
	last := all[len(all)-1]
	digitsStart, digitsEnd := last[4], last[5]
	return a.Name[:digitsStart] + "*" + a.Name[digitsEnd:]
}

// CompareArtifacts orders artifacts by trial, then by name in natural order: epoch-9 is before epoch-10.
func CompareArtifacts(a, b Artifact) int {
	return cmp.Or(cmp.Compare(a.Ref.Sweep, b.Ref.Sweep), cmp.Compare(a.Ref.Index, b.Ref.Index), compareNatural(a.Name, b.Name), cmp.Compare(a.Name, b.Name))
}

// compareNatural compares texts in natural order: runs of digits compare as numbers.
func compareNatural(a, b string) int {
	for a != "" && b != "" {
		n, m := countLeadingDigits(a), countLeadingDigits(b)
		if n == 0 || m == 0 {
			if a[0] != b[0] {
				return cmp.Compare(a[0], b[0])
			}
			a, b = a[1:], b[1:]
			continue
		}
		x, y := strings.TrimLeft(a[:n], "0"), strings.TrimLeft(b[:m], "0")
		if c := cmp.Or(cmp.Compare(len(x), len(y)), cmp.Compare(x, y)); c != 0 {
			return c
		}
		a, b = a[n:], b[m:]
	}
	return cmp.Compare(len(a), len(b))
}

// countLeadingDigits is how many digits a text begins with.
func countLeadingDigits(s string) int { return len(s) - len(strings.TrimLeft(s, "0123456789")) }
