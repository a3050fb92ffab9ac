package spec

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// A wrong label keeps no sweep from running, also not one of an earlier version, for which the key had no meaning.
func TestLabels(t *testing.T) {
	for labels, want := range map[string]any{
		"{acc: {text: Accuracy, unit: '%', factor: 100}, lr: Learning rate}": Labels{"acc": {"Accuracy", "%", 100}, "lr": {"Learning rate", "", 1}},
		"{acc: {factor: -1}}":  "factor must be greater than 0",
		"{acc: {txt: A}}":      `did you mean "text"?`,
		"{lr: {factor: 10}}":   "factor applies only to metrics",
		"[a, b]":               "labels must be a mapping",
		"{acc: [1]}":           "the label of acc must be a string",
		"{acc: {factor: 0.5}}": Labels{"acc": {"acc", "", 0.5}},
	} {
		s, err := Parse([]byte("method: grid\ntrainer: fake\nmetric: {name: acc}\nparameters: {lr: {values: [1]}}\nlabels: "+labels+"\n"), "s.yaml")
		if err != nil {
			t.Errorf("%s: %v", labels, err)
			continue
		}
		if says, wrong := want.(string); wrong {
			if len(s.Warnings) != 1 || !strings.Contains(s.Warnings[0].Error(), says) || s.Labels != nil {
				t.Errorf("%s: labels %v with the warnings %v, want %q", labels, s.Labels, s.Warnings, says)
			}
		} else if diff := cmp.Diff(want, s.Labels); diff != "" {
			t.Errorf("%s (-want +got):\n%s", labels, diff)
		}
	}
	if text, factor := (Labels{"acc": {"Accuracy", "%", 100}}).Of("acc"); text != "Accuracy (%)" || factor != 100 {
		t.Errorf("the label is %q with factor %v", text, factor)
	}
	if s, err := Parse([]byte("method: grid\ntrainer: fake\nparameters: {lr: {values: [1]}}\nlabel: mine\n"), "s.yaml"); err != nil || len(s.Warnings) != 1 {
		t.Errorf("a key that resembles labels, in a file of an earlier version: %v", err)
	}
}
