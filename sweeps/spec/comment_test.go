package spec

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestLeadingComment(t *testing.T) {
	for source, want := range map[string][]string{
		"# Which rate?\n# Takes a minute.\n#\n#   swath run x.yaml\n#\n# Small ones are slow.\nname: x\n# not this\n": {"Which rate?\nTakes a minute.", "Small ones are slow."},
		"\uFEFF\r\n# Which rate?\r\nname: x\r\n":                           {"Which rate?"},
		"#!/usr/bin/env swath\n---\n# Which rate?\nname: x\n":              {"Which rate?"},
		"# yaml-language-server: $schema=sweep.schema.json\n\n## Rates\na": {"Rates"},
		"name: x\n# Which rate?\n":                                         nil,
		"":                                                                 nil,
	} {
		if diff := cmp.Diff(want, LeadingComment([]byte(source))); diff != "" {
			t.Errorf("%q (-want +got):\n%s", source, diff)
		}
	}
}
