package advice

import (
	"fmt"
	"testing"

	"swath/sweeps"
	"swath/sweeps/spec"
	"swath/worker/code"
)

func TestHintEntriesRoundTrip(t *testing.T) {
	hint := func(entries ...string) string {
		return "; hint: " + sweeps.EntryHint("add to `parameters` in the sweep file", entries...)
	}
	for _, value := range []string{"plain", "two words", "it's", `"a" \b`, "a: {b}", "a #b", "*.pt", "`date`", "@args", "%d", "!a", "a?", "a,b", "${artifacts}/模型", "a\nb"} {
		for file, text := range map[string]string{
			"command: [sh, %q]": commandHint(changeFormatHint, []string{"sh", value}),
			"settings: [%q]":    "; hint: " + code.SettingsLine(&sweeps.Task{}, value),
			"outputs: [%q]":     hint("outputs: "+formatYAMLList(value)) + "; hint: or change the script",
			"parameters: {a: {value: 1}, b.c-d: {value: %q}}": hint("a: {value: 1}", "b.c-d: {value: "+quoteYAML(value)+"}"),
		} {
			entries := spec.ParseHintEntries(sweeps.NewWarning(sweeps.WarnRemark, "problem"+text).Fix)
			for inFile, want := range map[string]bool{value: true, "other": false} {
				source := fmt.Appendf(nil, file, inFile)
				if got, _ := entries.AppliedIn(source); got != want {
					t.Errorf("%q is applied in %q: %t, want %t", text, source, got, want)
				}
			}
		}
	}
}
