package tabular

import (
	"strings"
	"testing"
)

func TestWrap(t *testing.T) {
	for line, want := range map[string]string{
		"it fits the width ok":                               "it fits the width ok",
		"  a sentence that is broken between words":          "  a sentence that is|    broken between|    words",
		"to continue, run `swath resume my sweep` again":     "to continue, run|  `swath resume my sweep`|  again",
		"you may write metrics: [{name: a, read: '#] x y'}]": "you may write|  metrics: [{name: a, read: '#] x y'}]",
		"the best model:  swath checkpoints get s/best":      "the best model:|  swath checkpoints get s/best",
		LabeledLine("note", "labels form a margin"):          "note:       labels|            form a|            margin",
		"the mean is 0.9172 ± 0.0017":                        "the mean is|  0.9172 ± 0.0017",
		"an [ without its end is a word":                     "an [ without its end|  is a word",
		"木木木木木木 木木木木木木":                                      "木木木木木木|  木木木木木木",
		"/a/path/that/is/longer/than/the/line ":              "/a/path/that/is/longer/than/the/line ",
	} {
		if got := strings.Join(Wrap(line, 20), "|"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestWrapKeepsEntriesWhole(t *testing.T) {
	for introduction, entry := range map[string]string{
		"To choose number 2, add to the sweep file: ":                    "metrics: [{name: Rate, read: '#] #-# sec # MBytes {} Mbits/sec # total'}]",
		"hint: to give each trial its own copy, add to the sweep file: ": `outputs: ["saved models", "log[0-9]*"]`,
		"hint: add to the sweep file: ":                                  "setup: pip install -r requirements.txt",
		"hint: and: ":                                                    `save_dir: {value: "${artifacts}"}`,
		"  ":                                                             "@reboot sh ~/.swath/up/boot.sh",
	} {
		if got := Wrap(introduction+entry, 20); got[len(got)-1] != "  "+entry {
			t.Errorf("wrapped to %q", got)
		}
	}
}

func TestWrapBreaksErrorsBetweenWords(t *testing.T) {
	for _, line := range []string{
		"paused: 10 trials failed with exit code 1: NameError: name 'momentum' is not defined",
		"  trial 3 and 2 more, all on worker gpu1: the script reported that its data is missing",
		"trial 3 failed: exit code 1: OSError: [Errno 28] No space left on device",
	} {
		for _, part := range Wrap(line, 24) {
			if Width(part) > 24 {
				t.Errorf("a terminal would break %q", part)
			}
		}
	}
}
