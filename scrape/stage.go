package scrape

import (
	"bytes"
	"math"

	"swath/internal/lazyregexp"
)

// stage is how far the training has come, according to all lines of a stream so far.
type stage struct {
	// Epoch and Step are the last ones that were printed, each plus one; 0 for none.
	Epoch float64 `json:"epoch,omitempty"`
	Step  int64   `json:"step,omitempty"`
	// Test numbers the last line that announced a test. It is 0 if the training has advanced since.
	Test int `json:"test,omitempty"`
	// FollowsOption says that the second epoch that was printed is lower than the first, which was therefore a setting.
	FollowsOption bool `json:"follows_option,omitempty"`
}

func (s stage) isKnown() bool { return s.Epoch > 0 || s.Step > 0 }

func (s stage) isAfter(o stage) bool {
	return s.Epoch > o.Epoch || (s.Epoch == o.Epoch && s.Step > o.Step)
}

// updateStage updates the stage after a line was scanned. epoch is as in the stage.
func (p *scanState) updateStage(line []byte, epoch float64) {
	now := p.Stage
	if now.Epoch != epoch {
		now.FollowsOption = now.FollowsOption || (p.Epochs == 1 && epoch > 0 && epoch < now.Epoch)
		if math.Ceil(epoch) > math.Ceil(now.Epoch) {
			p.Epochs++
		}
		now.Epoch, now.Step = epoch, 0
	}
	if n, has := stepOn(line); has {
		now.Step = n + 1
	}
	if now.isAfter(p.Stage) {
		now.Test = 0
	}
	if announcesTest(line) {
		p.Tests++
		now.Test = p.Tests
	}
	p.Stage = now
}

// stepOn returns the step or the iteration on a line.
func stepOn(line []byte) (n int64, has bool) {
	mayHave := bytes.Contains(line, []byte("tep")) || bytes.Contains(line, []byte("iter")) || bytes.Contains(line, []byte("Iter"))
	if !mayHave || len(line) > maxRow {
		return 0, false
	}
	text := string(PlainText(line))
	for start, end := nextWord(text, 0); start < end; start, end = nextWord(text, end) {
		if i := stepLabelAt(text, start); i >= 0 && stepLabels[i] != "epoch" && stepLabels[i] != "steps" {
			if n, _, ok := stepAfter(text[start+len(stepLabels[i]):]); ok {
				return n, true
			}
		}
	}
	return 0, false
}

var (
	testWord = lazyregexp.New(`(?i)(?:^|[^\w/.])test(?:ing|set)?(?:$|[^\w/])`)
	fraction = lazyregexp.New(`\d\.\d`)
)

// announcesTest reports whether a line says that the next scores are those of the test set. In "test loss 0.3", the word only names
// a score of its own.
func announcesTest(line []byte) bool {
	if !bytes.Contains(line, []byte("test")) && !bytes.Contains(line, []byte("Test")) && !bytes.Contains(line, []byte("TEST")) {
		return false
	}
	line = PlainText(line)
	at := testWord().FindIndex(line)
	return at != nil && (!fraction().Match(line[at[1]:]) || bytes.IndexByte(line[at[1]:], '{') >= 0)
}
