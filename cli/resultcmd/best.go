package resultcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/internal/lazyregexp"
	"swath/internal/shell"
	"swath/results"
	"swath/results/analysis"
	"swath/results/tabular"
	"swath/sweeps"
	"swath/sweeps/configfile"
	"swath/sweeps/spec"
)

// kindNoWinner is the kind of the error of `swath best` for a sweep that has no winner.
const kindNoWinner = "no-winner"

// trialMacro matches the macros that only a running trial can expand, such as ${checkpoints}.
var trialMacro = lazyregexp.New(`\$\{(checkpoints|artifacts|resume|if_resume)[:}]`)

// bestOptions are the flags of `swath best`.
type bestOptions struct {
	format   string
	selector string
}

func (a *commands) bestCommand() *cobra.Command {
	var opt bestOptions
	cmd := &cobra.Command{
		Use:   "best SWEEP",
		Short: "Print the winning configuration as YAML or JSON",
		Long: `Print the parameters of the winning configuration, without seeds and folds. The format parameters is the
key parameters of another sweep file. If swath set the parameters in a copy of the script's config file, swath artifacts get
fetches the complete copy.

A sweep with a separate parameter has a winner for each value, and a multi-objective sweep has a Pareto front.
Each configuration is then a YAML document, or a line of JSON. Of a compared parameter, only the best value is
printed.`,
		Example: `  swath best quickstart > best.yaml
  swath best quickstart --format parameters >> final.yaml
  swath best tuning --for dataset=mnist`,
		Args: app.ExactSweepArgs(1, "one sweep, by name or id"),
		RunE: func(cmd *cobra.Command, args []string) error { return a.printBest(cmd.Context(), args[0], opt) },
	}
	cmd.Flags().StringVar(&opt.format, "format", "yaml", "output `format`: yaml, json or parameters")
	cmd.Flags().StringVar(&opt.selector, "for", "", "print only the winner for this `value` of the separate or compared parameters, such as dataset=mnist")
	a.AddJSONFlag(cmd.Flags(), "print each configuration as a JSON object, with its parameters, its result and its best trial")
	return cmd
}

// jsonBest is the JSON output of `swath best`.
type jsonBest struct {
	Sweep  string                        `json:"sweep"`
	For    string                        `json:"for,omitempty"`
	Params json.RawMessage               `json:"params"` // encoding/json would print 1.0 as 1
	Metric string                        `json:"metric"`
	Mean   analysis.NullFloat            `json:"mean"`
	CI     analysis.NullFloat            `json:"ci"`
	Count  int                           `json:"count"`
	Goals  map[string]analysis.NullFloat `json:"goals,omitempty"`
	Trial  int64                         `json:"best_trial"`
	// Score is the result to quote. Mean, CI and Count are from the trials by which the configuration is ranked.
	Score       analysis.Score        `json:"score"`
	FreshResult *analysis.FreshResult `json:"fresh,omitempty"`

	params        sweeps.Params
	configuration *analysis.Configuration
	label         string   // of the part
	omittedNames  []string // the parameters that a baseline leaves to the command
}

func (a *commands) printBest(ctx context.Context, sweep string, opt bestOptions) error {
	if !slices.Contains([]string{"yaml", "json", "parameters"}, opt.format) {
		return fmt.Errorf("%w: unknown format %q\nhint: use yaml, json or parameters", sweeps.ErrInvalid, opt.format)
	}
	cl, err := a.Config.Connect(ctx, home.ToRead, sweep)
	if err != nil {
		return err
	}
	defer cl.Close()
	st, found, err := a.query.Query(ctx, cl, sweep, results.Question{Sort: "index", Shortlist: true}, "", "")
	if err != nil {
		return err
	}
	file, err := spec.ParseSweep(st.Sweep)
	if err != nil {
		return err
	}
	a.printResultWarnings(st, "")
	list, err := bestConfigurations(st, file, analysis.Rank(file, found.Rows), opt.selector)
	if errors.Is(err, sweeps.ErrNotFound) {
		return &app.KindError{Kind: kindNoWinner, Err: err}
	}
	if err != nil {
		return err
	}
	if !st.State.Terminal() {
		a.Warn("sweep %s has not ended, so the winner may change", st.Name)
	}
	for _, w := range st.AllWarnings.Where(func(k sweeps.WarningKind) bool { return k == sweeps.WarnNoModel }) {
		a.PrintWarning("", w)
	}
	program := sweepfile.ProgramOf(ctx, cl, st, file)
	for i, best := range list {
		best.params = program.CoerceParams(best.params)
		if s := best.configuration; best.FreshResult == nil && s.Count < len(s.Trials) && s.MissingTrialsText() != "" {
			a.Warn("the mean of trial %d's configuration has only %s trials (%s), so it may be too good\nhint: `swath status %s` has the details",
				best.Trial, s.TrialCountText(), s.MissingTrialsText(), shell.Quote(st.Name))
		}
		if file.IsBaseline(best.params) {
			best.omittedNames = file.OmittedByBaseline()
		}
		if best.omittedNames != nil {
			a.Note("the baseline has won, and passes no %s: run your line unchanged", strings.Join(best.omittedNames, " or "))
		}
		if err := a.printConfiguration(best, opt.format, i > 0); err != nil {
			return err
		}
	}
	return nil
}

// bestConfigurations returns the winner or the Pareto front of each part that a selector names.
// A part is the trials with the same values of the separate or compared parameters, such as dataset=mnist.
func bestConfigurations(st *sweeps.SweepStatus, file *spec.Spec, ranking analysis.Ranking, selector string) (list []jsonBest, err error) {
	goals := file.Objectives()
	switch {
	case len(goals) == 0:
		return nil, fmt.Errorf("%w: sweep %q has no objective\nhint: set `metric` in the sweep file", sweeps.ErrNotFound, st.Name)
	case st.HasMixedResults(): // the caller has printed the warnings, which have the cause and the commands
		return nil, fmt.Errorf("%w: sweep %q has no winner, because its results are not comparable", sweeps.ErrNotFound, st.Name)
	case st.MayBe.WithholdWinner():
		return nil, fmt.Errorf("%w: sweep %q has no winner, because its objective is ambiguous\nhint: `swath status %s` lists the candidates",
			sweeps.ErrNotFound, st.Name, shell.Quote(st.Name))
	}
	var validSelectors []string
	for _, w := range ranking.Winners() {
		hasEmptyFront := file.ParetoObjectives() != nil && len(w.Front) == 0
		if w.Configuration != nil && w.Feasible && !hasEmptyFront {
			validSelectors = append(validSelectors, "--for "+tabular.CleanCommand(shell.Quote(strings.TrimPrefix(w.Selector(), ":"))))
		}
	}
	for _, w := range ranking.SelectWinners(selector) {
		if w.Configuration == nil || !w.Feasible {
			continue
		}
		configurations := []*analysis.Configuration{w.Configuration}
		if file.ParetoObjectives() != nil {
			configurations = w.Front
		}
		for _, s := range configurations {
			list = append(list, jsonBest{
				Sweep: st.Name, For: w.PartName, params: s.Params, Metric: goals[0].Name,
				Mean: s.Mean, CI: s.CI, Count: s.Count, Goals: s.Goals, Trial: *s.BestTrial,
				Score: s.Score(), FreshResult: s.Score().FreshResult(), configuration: s, label: w.Label,
			})
		}
	}
	switch {
	case len(list) > 0:
		return list, nil
	case len(validSelectors) > 0 && ranking.Winner().PartName == "":
		return nil, fmt.Errorf("%w: sweep %q has only one ranking\nhint: remove --for", sweeps.ErrInvalid, st.Name)
	case len(validSelectors) > 0:
		return nil, fmt.Errorf("%w: sweep %q has no winner for %q\nhint: use %s", sweeps.ErrNotFound, st.Name, selector, strings.Join(validSelectors[:min(len(validSelectors), 8)], " or "))
	}
	return nil, fmt.Errorf("%w: sweep %q has no winner, because no feasible configuration has a result for every objective\nhint: `swath results %s` lists the trials",
		sweeps.ErrNotFound, st.Name, shell.Quote(st.Name))
}

func (a *commands) printConfiguration(best jsonBest, format string, needsSeparator bool) error {
	if a.JSON {
		best.Params = best.params.JSON()
		return a.PrintJSON(best)
	}
	if format != "parameters" { // a script cannot expand the macros for a trial's own directories
		best.params = maps.Clone(best.params)
		maps.DeleteFunc(best.params, func(_ string, v any) bool { text, _ := v.(string); return trialMacro().MatchString(text) })
	}
	if format == "json" {
		_, err := fmt.Fprintf(a.Stdout, "%s\n", best.params.JSON())
		return err
	}
	text, err := configfile.ParamsYAML(best.params, format == "parameters")
	if err != nil {
		return err
	}
	if format == "parameters" && len(best.params) == 0 && best.omittedNames != nil { // a sweep file needs a parameter
		text = fmt.Appendf(nil, "parameters:\n  %s: {value: 0, when: \"false\"}  # passes nothing\n", spec.YAMLString(best.omittedNames[0]))
	}
	values := []string{best.Metric + " " + best.Score.String()}
	for _, name := range slices.Sorted(maps.Keys(best.Goals)) {
		if name != best.Metric {
			values = append(values, name+" "+results.FormatNumber(float64(best.Goals[name])))
		}
	}
	comment := fmt.Sprintf("%s/%d: %s", best.Sweep, best.Trial, strings.Join(values, ", "))
	if best.Score.Count > 1 || best.FreshResult != nil {
		comment += " (" + best.Score.DescribeSample() + ")"
	}
	if best.For != "" {
		comment += ", for " + best.label
	}
	separator := ""
	if needsSeparator {
		separator = "---\n"
	}
	_, err = fmt.Fprintf(a.Stdout, "%s# %s\n%s", separator, tabular.Clean(comment), text)
	return err
}
