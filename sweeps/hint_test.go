package sweeps_test

import (
	"testing"

	"swath/sweeps"
)

// Records keep a hint with its kind. Released versions wrote the text alone.
func TestHintsAreReadFromRecords(t *testing.T) {
	for _, hint := range []sweeps.Hint{{}, sweeps.RemarkHint("a is in doubt"), {Kind: sweeps.WarnUnread, Text: "[x] metrics: [y]"}, {Kind: "later", Text: "z"}} {
		if got := sweeps.ParseHint(hint.String()); got != hint {
			t.Errorf("%q is read as %+v", hint, got)
		}
	}
	for text, kind := range map[string]sweeps.WarningKind{
		"": "",
		"it ended without a value of the objective loss: it printed nothing":                                      sweeps.WarnRemark,
		"trial 0: it ended without a value of the objective loss. Add: metrics: [{name: loss, pattern: 'l (.)'}]": sweeps.WarnPattern,
		"trial 3: loss is in doubt: the value on the line \"loss 3\" is recorded":                                 sweeps.WarnDoubt,
		"trial 0: the program seems not to read width: add the option":                                            sweeps.WarnUnread,
	} {
		if got := sweeps.ParseHint(text); got.Kind != kind || got.Text != text {
			t.Errorf("%q is read as %+v", text, got)
		}
	}
}
