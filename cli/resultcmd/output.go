package resultcmd

import (
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"swath/results"
)

// addFormat adds the flags that choose how rows are printed.
func (a *commands) addFormat(f *pflag.FlagSet, to *string) {
	var names []string
	for _, format := range results.Formats() {
		names = append(names, string(format))
	}
	last := len(names) - 1
	f.StringVar(to, "format", string(results.Table), "output `format`: "+strings.Join(names[:last], ", ")+" or "+names[last])
	a.AddJSONFlag(f, "print each row as a line of JSON, like --format jsonl")
}

// parseFormat returns the format that --format and --json choose.
func (a *commands) parseFormat(name string) (results.Format, error) {
	format, err := results.ParseFormat(name)
	switch {
	case err != nil || !a.JSON || format == results.JSON:
		return format, err
	case format == results.Table || format == results.JSONL:
		return results.JSONL, nil
	}
	return "", fmt.Errorf("--json cannot be combined with --format %s\nhint: remove one of them", format)
}

// written is the JSON output of a command that writes a file or a directory.
type written struct {
	Path    string `json:"path"`
	Caption string `json:"caption,omitempty"`
	Figures string `json:"figures,omitempty"` // the directory with the figures of a Markdown report
}

// printIfJSON prints an object if --json was given.
func (a *commands) printIfJSON(object any) error {
	if !a.JSON {
		return nil
	}
	return a.PrintJSON(object)
}
