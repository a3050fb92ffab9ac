package sweepcmd

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/internal/fileio"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// rereadOptions are the flags of `swath reread`.
type rereadOptions struct {
	metrics []string
}

func (a *commands) rereadCommand() *cobra.Command {
	var opt rereadOptions
	cmd := &cobra.Command{
		Use:   "reread SWEEP",
		Short: "Parse metrics from recorded output again, without retraining",
		Long: `Parse metrics from the recorded output of a sweep's trials again, and update the results, the best trial and the curves.
Trials that end later are parsed in the same way. --metrics specifies what to look for:

  NAME='PATTERN'  a regular expression (RE2) whose first group is the number
  NAME            a metric, by the name that the script prints
  FILE            the metrics of this sweep file
  all             every metric that the script prints with a name

The default is the metrics of the sweep's own file. Values found by a pattern or a name replace the recorded
values. "all", and a file's metrics without pattern, last or mean, only fill in missing values, unless the
script printed the objective.`,
		Example: `  swath reread my-sweep --metrics fid='FID is ([0-9.]+)'`,
		Args:    app.ExactSweepArgs(1, "one sweep, by name or id"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.reread(cmd.Context(), args[0], opt)
		},
	}
	cmd.Flags().StringArrayVar(&opt.metrics, "metrics", nil, "what to look for: NAME='PATTERN', NAME, a sweep FILE or all; may be repeated")
	a.AddYesFlag(cmd.Flags())
	a.AddJSONFlag(cmd.Flags(), "print a JSON object")
	return cmd
}

func (a *commands) reread(ctx context.Context, sweep string, opt rereadOptions) error {
	var rules []sweeps.MetricRule
	replace := len(opt.metrics) > 0
	for _, arg := range opt.metrics {
		if arg == "all" {
			rules = append(rules, sweeps.MetricRule{Name: sweeps.EveryMetric})
			replace = false
			continue
		}
		if isSweepFile(arg) {
			source, err := a.files.ReadFile(arg)
			if err != nil {
				return err
			}
			file, err := spec.Parse(source, arg)
			if err != nil {
				return err
			}
			rules = append(rules, file.OutputRules()...)
			replace = false
			continue
		}
		words := []string{arg}
		if !strings.ContainsAny(arg, "=()") {
			words = strings.Split(arg, ",") // names, as in --columns
		}
		for _, word := range words {
			rule, err := parseMetricRule(strings.TrimSpace(word))
			if err != nil {
				return err
			}
			rules = append(rules, rule)
		}
	}

	cl, err := a.Config.Connect(ctx, home.ToMaintain)
	if err != nil {
		return err
	}
	defer cl.Close()
	result, err := cl.Reread(ctx, sweep, rules, replace)
	if err != nil {
		return err
	}
	for _, w := range result.Sweep.AllWarnings.Where(func(k sweeps.WarningKind) bool { return k == sweeps.WarnDoubt }) {
		a.PrintWarning("", w)
	}

	if a.JSON {
		return a.PrintJSON(struct {
			Sweep   string           `json:"sweep"`
			Trials  int64            `json:"trials"`
			Changed map[string]int64 `json:"changed"`
			Without int64            `json:"without"`
			Reused  int64            `json:"reused,omitempty"`
		}{result.Sweep.Name, result.Trials, result.ChangedTrials, result.WithoutObjective, result.ReusedTrials})
	}
	fmt.Fprintf(a.Stdout, "%s: read the output of %s again\n", result.Sweep.Name, console.TrialCount(result.Trials))
	for _, name := range slices.Sorted(maps.Keys(result.ChangedTrials)) {
		fmt.Fprintf(a.Stdout, "%s: the values changed in %s\n", name, console.TrialCount(result.ChangedTrials[name]))
	}
	if len(result.ChangedTrials) == 0 {
		fmt.Fprintln(a.Stdout, "nothing changed")
	}
	if result.WithoutObjective > 0 {
		fmt.Fprintf(a.Stdout, "%s finished without a value of the objective; `swath explain` shows why\n", console.TrialCount(result.WithoutObjective))
	}
	if result.ReusedTrials > 0 {
		fmt.Fprintf(a.Stdout, "%s reused a result of another sweep; run `swath reread` on that sweep\n", console.TrialCount(result.ReusedTrials))
	}
	return nil
}

// isSweepFile reports whether the word names a file rather than a metric.
func isSweepFile(word string) bool {
	switch strings.ToLower(filepath.Ext(word)) {
	case ".yaml", ".yml":
		return true
	}
	return word == "-" || fileio.IsFile(word)
}

// ruleName matches the name before a pattern: the text before the first equals sign, unless that sign is part of the
// pattern.
var ruleName = regexp.MustCompile(`^([^=()\[\]\\]+)=(.*)$`)

// parseMetricRule reads NAME, PATTERN, or NAME=PATTERN, as in "loss=loss is ([.0-9]+)".
func parseMetricRule(word string) (sweeps.MetricRule, error) {
	rule := sweeps.MetricRule{Name: word}
	if m := ruleName.FindStringSubmatch(word); m != nil {
		name, pattern := m[1], m[2]
		rule = sweeps.MetricRule{Name: strings.TrimSpace(name), Pattern: pattern}
	} else if strings.ContainsAny(word, "()") {
		rule = sweeps.MetricRule{Pattern: word}
	}
	if n := len(rule.Pattern); n > 1 && (rule.Pattern[0] == '\'' || rule.Pattern[0] == '"') && rule.Pattern[n-1] == rule.Pattern[0] {
		rule.Pattern = rule.Pattern[1 : n-1] // some shells leave the quotes
	}
	if rule.Pattern == "" && strings.Contains(word, "=") {
		return rule, fmt.Errorf("--metrics %q has no pattern after the equals sign", word)
	}
	if rule.Pattern == "" {
		return rule, nil
	}
	re, err := regexp.Compile(rule.Pattern)
	switch {
	case err != nil:
		return rule, fmt.Errorf("--metrics %q: %w", word, err)
	case re.NumSubexp() == 0:
		return rule, fmt.Errorf("--metrics %q: the pattern has no group for the number\nhint: put the number in parentheses, as in %s='%s is ([-+.0-9eE]+)'", word, rule.Name, rule.Name)
	case re.FindString("7") == "7":
		return rule, fmt.Errorf("--metrics %q: the pattern matches any number\nhint: include the text before the number, as in %s='%s=([-+.0-9eE]+)'", word, rule.Name, rule.Name)
	}
	return rule, nil
}
