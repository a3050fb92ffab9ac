package sweeps

import (
	"strings"

	"swath/internal/lazyregexp"
)

var (
	formerLostModel   = lazyregexp.New(`(.+?) was (?:replaced|deleted)(?:, |$)`)
	formerNextJobTime = lazyregexp.New(`new jobs request up to (\d+x)`)
)

// WithFactsFromText completes a warning of an earlier release, which has its paths or its job time only in its text.
// Compatibility: needed for data of releases up to 53458fa8.
func (w Warning) WithFactsFromText() Warning {
	switch {
	case w.Kind == WarnReplacedModel && w.Paths == nil:
		_, list, _ := strings.Cut(w.Problem, " is lost: ")
		for _, m := range formerLostModel().FindAllStringSubmatch(list, -1) {
			w.Paths = append(w.Paths, m[1])
		}
		w.HasMorePaths = strings.HasSuffix(list, " more")
	case w.Kind == WarnTimeLimit && w.NextJobTime == "":
		if m := formerNextJobTime().FindStringSubmatch(w.Problem); m != nil {
			w.NextJobTime = m[1]
		}
	}
	return w
}
