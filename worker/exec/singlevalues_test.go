package exec

import (
	"fmt"
	"strings"
	"testing"
)

func TestAMetricThatIsReportedOnceStaysOneValue(t *testing.T) {
	t.Parallel()
	type testCase struct {
		name     string
		attempts []string
		want     string
	}
	var cases []testCase
	for _, form := range []string{"epoch=%[1]d %[2]s=%[3]d", `{"step": %d, "%s": %d}`, `{"logged":{"%[2]s":%[3]d},"step":%[1]d}`} {
		loss := func(epoch, value int) string { return fmt.Sprintf(form, epoch, "loss", value) + ";" }
		repeated := "4:9"
		if form[0] != '{' { // printed after the last epoch, the second value may be a test score
			repeated = "4:8"
		}
		train := func(from, to int) (lines string) {
			for epoch := from; epoch <= to; epoch++ {
				lines += fmt.Sprintf(form, epoch, "train", 100-epoch) + ";"
			}
			return lines
		}
		cases = append(cases, []testCase{
			{"at startup", []string{loss(0, 9) + train(1, 2), loss(2, 9) + train(3, 4), loss(4, 9) + train(5, 5)}, "0:9"},
			{"at startup, with noise", []string{loss(0, 9) + train(1, 2), loss(2, 8) + train(3, 4), loss(4, 7)}, "0:9"},
			{"at startup, after one epoch", []string{loss(0, 9) + train(1, 1), loss(1, 9) + train(2, 2)}, "0:9"},
			{"at startup, with the next epoch", []string{loss(1, 9) + train(1, 2), loss(3, 9) + train(3, 4)}, "1:9"},
			{"at startup, with other parameters", []string{loss(0, 9) + train(1, 1), "length 2;" + loss(1, 8) + train(2, 2)}, "0:8"},
			{"at the end", []string{train(1, 2) + loss(2, 7), "length 4;" + train(3, 4) + loss(4, 9)}, "4:9"},
			{"at the end, of unknown length", []string{train(1, 2) + loss(2, 7), "length 0;" + train(3, 3) + loss(3, 9)}, "3:9"},
			{"at the end, in three rungs", []string{train(1, 1) + loss(1, 7), "length 2;" + train(2, 2) + loss(2, 8), "length 4;" + train(3, 4) + loss(4, 9)}, "4:9"},
			{"at the end, and interrupted", []string{train(1, 2) + loss(2, 7), "length 4;" + train(3, 3), train(4, 4) + loss(4, 8), loss(4, 9)}, repeated},
			{"a curve of single epochs", []string{loss(1, 7), "length 2;" + loss(2, 7), "length 3;" + loss(3, 9), loss(4, 6)}, "1:7 2:7 3:9 4:6"},
			{"a curve from 0", []string{loss(0, 7) + train(0, 0), "length 2;" + loss(1, 8) + train(1, 1)}, "0:7 1:8"},
			{"a curve with one epoch of many steps", []string{train(1, 5) + loss(5, 7), "length 2;" + train(6, 10) + loss(10, 9)}, "5:7 10:9"},
			{"a sparse curve that is interrupted", []string{train(1, 2) + loss(2, 7), train(3, 4) + loss(4, 9)}, "2:7 4:9"},
			{"a sparse curve that is promoted", []string{train(1, 2) + loss(2, 7), "length 6;" + loss(4, 8) + loss(6, 9)}, "2:7 4:8 6:9"},
			{"a sparse curve that is both", []string{train(1, 2) + loss(2, 7), "length 6;" + loss(4, 8), loss(6, 9)}, "2:7 4:8 6:9"},
			{"a curve with a baseline", []string{loss(0, 9) + train(1, 1), loss(1, 8) + train(2, 2) + loss(2, 7)}, "0:9 1:8 2:7"},
		}...)
	}
	for _, form := range []string{"%s=%s", `{"%s": %s}`} { // without steps
		attempts := func(text string) []string {
			for _, pair := range strings.FieldsFunc(text, func(r rune) bool { return r == ';' || r == '|' }) {
				if name, value, is := strings.Cut(pair, ":"); is {
					text = strings.Replace(text, pair, fmt.Sprintf(form, name, value), 1)
				}
			}
			return strings.Split(text, "|")
		}
		cases = append(cases, []testCase{
			{"at startup", attempts("loss:9;train:1;train:2|loss:8;train:3"), "1:9"},
			{"at startup, before a printed curve", attempts("loss:9;epoch=1 train=1;epoch=2 train=2|loss:8;epoch=3 train=3"), "1:9"},
			{"at the end", attempts("loss:7|length 4;loss:8|length 8;loss:9"), "1:9"},
			{"a curve of single epochs", attempts("train:1;train:2;loss:7|length 2;train:3;train:4;loss:9"), "1:7 2:9"},
			{"a curve that is interrupted", attempts("loss:7;train:1|loss:9;train:2"), "1:7 2:9"},
			{"a curve that is promoted", attempts("loss:7|length 3;loss:8;loss:9"), "1:7 2:8 3:9"},
		}...)
	}
	for _, c := range cases {
		if got, over := resumeChain(t, c.attempts); got != c.want || over {
			t.Errorf("%s, %q: the series is %q, started over %t; want %q", c.name, c.attempts, got, over, c.want)
		}
	}
}
