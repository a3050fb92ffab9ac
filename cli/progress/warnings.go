package progress

import (
	"context"
	"fmt"
	"math"
	"regexp"

	"swath/cli/home"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
)

// Warnings returns the warnings about a sweep's trials. Each has the form "problem" or "problem\nhint: fix".
func Warnings(st *sweeps.SweepStatus, file *spec.Spec) (list []string) {
	name := command.Quoted(st.Name)
	if st.Hint.Text != "" {
		list = append(list, sweeps.MessageLines(st.Hint.Text))
	}
	for _, w := range st.Warnings {
		list = append(list, fmt.Sprintf("trial %d %s\nhint: %s", w.Trial, w.Problem, w.Fix))
	}
	if st.ReadFrom == nil && len(st.MayBe) > 0 {
		list = append(list, fmt.Sprintf("%s\nhint: after that change, read the recorded output again with `swath reread %s --metrics FILE`",
			st.MayBe[0].Note(file.Objective.Name), name))
	}
	if n := len(st.Codes); n > 1 || n == 1 && !sweeps.SameCode(st.Codes[0], st.Code.Version) {
		list = append(list, "the program was changed after submission, or differs between machines, so trials ran different code than you submitted\n"+
			"hint: `swath results "+name+" --columns index,code` shows the version of each trial")
	}
	return list
}

// LacksObjective reports whether a sweep has ended without any finite value of its objective. If the coordinator does not answer, it
// returns false.
func LacksObjective(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, file *spec.Spec) bool {
	o := file.Objective
	if o.Name == "" || !st.State.Terminal() {
		return false
	}
	order, found := results.BestName(o.Name), false
	if o.Goal == sweeps.Maximize {
		order = "-" + order
	}
	// An infinite value sorts first or last, so the other trials are read only if the first has no finite value.
	check := func(t *sweeps.Trial) bool {
		s, has := t.Metrics[o.Name]
		v, _ := s.Best(o.Goal)
		found = has && finite(v)
		return !found
	}
	// Trial 0 usually has a value, which saves sorting a large sweep.
	if first, err := cl.FindTrials(ctx, string(st.ID)+"/0"); err == nil && len(first) == 1 && !check(first[0]) {
		return false
	}
	if _, _, err := cl.QueryTrials(ctx, string(st.ID), "", order, 1, check); err == nil && found {
		return false
	}
	return cl.Trials(ctx, string(st.ID), check) == nil && !found
}

func finite(v float64) bool { return !math.IsNaN(v) && !math.IsInf(v, 0) }

// NoObjectiveWarning is the warning for [LacksObjective].
func NoObjectiveWarning(st *sweeps.SweepStatus, file *spec.Spec) string {
	text := fmt.Sprintf("the sweep ended without any value of its objective, %q", file.Objective.Name)
	if st.Counts.Finished > 0 && st.Hint.Text == "" && len(st.MayBe) == 0 { // otherwise another warning has a better hint
		text += fmt.Sprintf("\nhint: compare metric.name with what the program prints: `swath logs %s`", command.Quoted(st.Name+"/0"))
	}
	return text
}

// warnings returns all warnings that apply at the end.
func (e *ending) warnings(file *spec.Spec) []string {
	list := Warnings(&e.SweepStatus, file)
	if e.noValue {
		list = append(list, NoObjectiveWarning(&e.SweepStatus, file))
	}
	return list
}

// aboutTrial matches the start of a hint that a worker gave about one trial.
var aboutTrial = regexp.MustCompile(`^trial \d+: `)

// warningKey identifies a warning. The same hint about another trial is no news.
func warningKey(text string) string { return aboutTrial.ReplaceAllString(text, "") }

// warn prints the warnings that have not been printed yet.
func (r *reporter) warn(list []string) {
	if r.warned == nil {
		r.warned = map[string]bool{}
	}
	for _, text := range list {
		if key := warningKey(text); !r.warned[key] {
			r.warned[key] = true
			r.a.Warn("%s", text)
		}
	}
}
