package analysis

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Ranking orders the configurations of a sweep, separately for each value of its separate parameters. It accounts for seeds, folds,
// constraints, several objectives, budgets and settling. Everything that names a winner, or keeps a model, reads it.
type Ranking struct{ whole *Conclusion }

// Rank ranks the trials of a sweep. It is the part of [Conclude] that decides the winner.
func Rank(file *spec.Spec, rows []results.Row) Ranking {
	return Ranking{rank(rankedMetric(file, rows), file, rows, rolesOf(file, rows), "")}
}

// RankDataset is like [Rank], but reads only the leading configurations of a large sweep, and those that have a trial in include.
func RankDataset(d *results.Dataset, include ...int64) (Ranking, error) {
	rows, err := d.Shortlist(include)
	return Rank(d.Source().File, rows), err
}

// Ranking returns the ranking that the summary describes.
func (c *Conclusion) Ranking() Ranking { return Ranking{c} }

func rank(metric string, file *spec.Spec, rows []results.Row, r roles, part string) *Conclusion {
	c := newConclusion(metric, file, rows, r, part)
	for _, rows := range r.split(rows) {
		c.Parts = append(c.Parts, rank(metric, file, rows, r, c.releasedName(rows[0].Params, c.Separate())))
	}
	if c.Parts == nil && len(c.rankConfigurations()) > 0 && c.Goal != "" {
		c.adoptRace()
		c.addOtherTrials()
	}
	c.orderParts()
	return c
}

// rankedMetric returns the metric that orders the configurations: the first objective, or any metric if no trial has reported that.
func rankedMetric(file *spec.Spec, rows []results.Row) string {
	first := file.Objective
	if goals := file.Objectives(); len(goals) > 0 {
		first = goals[0]
	}
	return results.Metric(first, rows)
}

// parts returns the summary of each part; none if the sweep has no objective with a value.
func (r Ranking) parts() []*Conclusion {
	if goals := r.whole.file.Objectives(); len(goals) == 0 || goals[0].Name != r.whole.Metric {
		return nil
	}
	return r.whole.Each()
}

// Winner is the best configuration of a sweep, or of one value of its separate parameters.
type Winner struct {
	Label    string        // names the value, such as "dataset=mnist"; empty if the sweep has one ranking
	For      string        // the same in the released form of JSON output: "dataset mnist"
	Separate sweeps.Params // the values of the separate parameters, by dotted name
	// Setting is nil as long as no trial has finished with a result. Trial is then the best of the unfinished ones.
	Setting *Setting
	Trial   *results.Row // the best trial of the configuration
	Front   []*Setting   // the Pareto front, if the sweep has several objectives
	// Feasible is false if no configuration satisfies the metric constraints. This one is then the closest.
	Feasible bool
	// Fresh is nil until settling has measured the winner. The mean of Setting is from the seeds that selected it.
	Fresh *FreshResult

	problem string    // identifies the values of the separate parameters, without the compared ones
	key     []float64 // orders the winners of a sweep, the best first
}

// Value returns the result that all views state for the winner, which must have a Setting.
func (w Winner) Value() float64 {
	if w.Fresh != nil {
		return float64(w.Fresh.Mean)
	}
	return float64(w.Setting.Mean)
}

// Winners returns the winner of each part that has one. With several objectives, it is the best configuration by the first.
func (r Ranking) Winners() (list []Winner) {
	for _, part := range r.parts() {
		if w := part.winner(); w.Trial != nil {
			list = append(list, w)
		}
	}
	return list
}

// Winner returns the winner that SWEEP/best names; its Trial is nil if there is none. Among the winners of several parts, it is the
// one with the best value. Compared values are judged by their fresh seeds, if settling has run them.
func (r Ranking) Winner() Winner {
	list := r.Winners()
	if len(list) == 0 {
		return Winner{}
	}
	return slices.MinFunc(list, func(a, b Winner) int { return slices.Compare(a.key, b.key) })
}

// Select returns the winners that a selector names, or all for an empty one. Of winners that differ only in compared parameters, it
// returns the best.
func (r Ranking) Select(selector string) (list []Winner) {
	seen := map[string]bool{}
	for _, w := range r.Winners() {
		if selector != "" && !w.Matches(selector, r.whole.file) {
			continue
		}
		if !seen[w.problem] || r.whole.file.Front() != nil { // orderParts has put the best first
			seen[w.problem], list = true, append(list, w)
		}
	}
	return list
}

// Selector returns the text after SWEEP/best that names the winner of a part, such as ":dataset=mnist". It is empty for the only part.
func (w Winner) Selector() string {
	if w.For == "" {
		return ""
	}
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(w.Separate)) {
		pairs = append(pairs, name+"="+sweeps.FormatValue(w.Separate[name]))
	}
	return ":" + strings.Join(pairs, ",")
}

// Matches reports whether the text after "SWEEP/best:" names the winner's part. The pairs may have any order, and a pair may omit its name.
func (w Winner) Matches(selector string, file *spec.Spec) bool {
	if ":"+selector == w.Selector() {
		return true
	}
	for pair := range strings.SplitSeq(selector, ",") {
		name, text, named := strings.Cut(pair, "=")
		if !named {
			text = pair
		}
		number, err := strconv.ParseFloat(text, 64)
		if !slices.ContainsFunc(w.Trial.Params.Leaves(), func(l sweeps.Leaf) bool {
			v, isNumber := results.AsNumber(l.Value)
			return (!named || l.Path == name) && file.RoleOf(l.Path).Role.Splits() &&
				(sweeps.FormatValue(l.Value) == text || isNumber && err == nil && v == number)
		}) {
			return false
		}
	}
	return true
}

func (c *Conclusion) winner() (w Winner) {
	if c.Goal == "" || len(c.rows) == 0 {
		return w
	}
	w.For, w.Label, w.Separate, w.Front, w.problem = c.For, c.Label, sweeps.Params{}, c.Tradeoffs, c.problem()
	for _, name := range c.Separate() {
		w.Separate[name], _ = c.rows[0].Params.Get(name)
	}
	if len(c.Settings) > 0 && c.Settings[0].BestTrial != nil {
		s := c.Settings[0]
		w.Setting, w.Trial, w.Feasible, w.Fresh = s, rowAt(c.rows, *s.BestTrial), s.Over == 0, c.freshResult()
		mean, biased := float64(s.Mean), 0.0
		if c.Compared() != nil {
			mean = c.tunedMean()
			if s.survivors {
				biased = 1
			}
		}
		w.key = []float64{0, s.violation, biased, c.Goal.Cost(mean)}
		return w
	}
	for i := range c.rows {
		r := &c.rows[i]
		v, has := r.Best[c.Metric]
		if !has || !isFinite(v) || r.Diverged(c.Metric) {
			continue
		}
		if w.Trial == nil || cmp.Or(cmp.Compare(r.Violation, w.Trial.Violation), cmp.Compare(c.Goal.Cost(v), c.Goal.Cost(w.Trial.Best[c.Metric])), cmp.Compare(r.Index, w.Trial.Index)) < 0 {
			w.Trial, w.Feasible, w.key = r, r.Violation == 0, []float64{1, r.Violation, c.Goal.Cost(v)}
		}
	}
	return w
}

// rowAt returns the row of a trial, or nil.
func rowAt(rows []results.Row, index int64) *results.Row {
	if at := slices.IndexFunc(rows, func(r results.Row) bool { return r.Index == index }); at >= 0 {
		return &rows[at]
	}
	return nil
}

// Summary counts trials by state, and names the winner among them. The rows may have more fields than those that were ranked.
func (r Ranking) Summary(rows []results.Row) results.Summary {
	return r.Winner().summary(rows, r.whole.file)
}

func (w Winner) summary(rows []results.Row, file *spec.Spec) results.Summary {
	objective := file.Objective
	var best, nearest *results.Row
	switch {
	case w.Trial == nil || objective.Name == "":
	case w.Feasible:
		best = rowAt(rows, w.Trial.Index)
	case !math.IsInf(w.Trial.Violation, 1):
		nearest = rowAt(rows, w.Trial.Index)
	}
	s := results.Summarise(rows, objective, file.Configurations(), best, nearest)
	if w.Setting != nil && w.Setting.Count > 1 { // the means decide, so single trials do not tie
		s.Tied = nil
	}
	return s
}

// trials returns the trials of a configuration that have a result, the best first.
func (s *Setting) trials() []int64 {
	indices := make([]int64, len(s.ranked))
	for i, t := range s.ranked {
		indices[i] = t.index
	}
	return indices
}

// Order returns the trials that count, by the rank of their configurations and then by their own results. The parts take turns.
func (r Ranking) Order() (indices []int64) {
	parts := slices.Clone(r.parts())
	for place := 0; len(parts) > 0; place++ {
		parts = slices.DeleteFunc(parts, func(c *Conclusion) bool { return place >= len(c.Settings) })
		for _, part := range parts {
			indices = append(indices, part.Settings[place].trials()...)
		}
	}
	return indices
}

// Front returns the configurations on the Pareto front of each part, in the order of the first objective.
func (r Ranking) Front() (list []*Setting) {
	for _, part := range r.parts() {
		list = append(list, part.Tradeoffs...)
	}
	return list
}

// FrontTrials returns the trials of the configurations on the Pareto front. It is not nil.
func (r Ranking) FrontTrials() []int64 {
	indices := []int64{}
	for _, s := range r.Front() {
		indices = append(indices, s.trials()...)
	}
	return indices
}

// WithFront makes a question about the Pareto front of a sweep's objectives list the trials of the configurations on the front. It
// returns other questions unchanged.
func WithFront(q results.Question, d *results.Dataset) (results.Question, error) {
	file := d.Source().File
	if strings.TrimSpace(q.Pareto) != results.Goals || len(file.Objectives()) < 2 {
		return q, nil
	}
	if q.Where == "" {
		r, err := RankDataset(d)
		q.Front = r.FrontTrials()
		return q, err
	}
	matching, err := d.Where(q.Where)
	if err != nil {
		return q, err
	}
	rows, err := matching.Read()
	q.Front = Rank(file, rows).FrontTrials()
	return q, err
}

// Top returns the trials of the n best feasible configurations of each part. If fewer than n count, such as in a multi-fidelity search,
// the best of the others follow.
func (r Ranking) Top(n int) (indices []int64) {
	for _, part := range r.parts() {
		for left := n; left > 0 && len(part.compared) > 0; {
			taken := map[string]bool{}
			for _, s := range part.compared[:min(left, len(part.compared))] {
				indices, taken[part.roles.key(s.Params)] = append(indices, s.trials()...), true
			}
			left -= len(taken)
			if left == 0 {
				break
			}
			rest := slices.DeleteFunc(slices.Clone(part.rows), func(row results.Row) bool { return taken[part.roles.key(row.Params)] })
			part = rank(part.Metric, part.file, rest, part.roles, part.For)
		}
	}
	return indices
}

// leaderByLastValue returns the feasible configuration that would win if the last values of the trials counted. There must be one.
func (c *Conclusion) leaderByLastValue() *Setting {
	rivals := slices.DeleteFunc(slices.Clone(c.compared), func(s *Setting) bool { return s != c.compared[0] && (s.Unchecked || !s.competesWith(c.compared[0])) })
	return slices.MinFunc(rivals, func(a, b *Setting) int { return cmp.Compare(c.Goal.Cost(a.last), c.Goal.Cost(b.last)) })
}

// TargetReached says that a complete, feasible configuration has reached the sweep's target, in every part. It is empty otherwise.
func (r Ranking) TargetReached() string {
	file, parts := r.whole.file, r.parts()
	if file.Target == nil || int64(len(parts)) < max(file.GridSize(spec.Separate)*file.GridSize(spec.Compared), 1) {
		return ""
	}
	why := ""
	planned := int(file.PlannedTrials())
	for _, part := range parts {
		at := slices.IndexFunc(part.compared, func(s *Setting) bool {
			complete := s.Count >= planned && s.Diverged == 0
			return complete && !part.Goal.Better(*file.Target, float64(s.Mean))
		})
		if at < 0 {
			return ""
		}
		s := part.compared[at]
		why = fmt.Sprintf("trial %d reached %s %.6g, the target is %g", *s.BestTrial, part.Metric, float64(s.Mean), *file.Target)
		if s.Count > 1 {
			why = fmt.Sprintf("the configuration of trial %d reached a mean %s of %.6g in %d trials, the target is %g", *s.BestTrial, part.Metric, float64(s.Mean), s.Count, *file.Target)
		}
	}
	if len(parts) > 1 {
		return fmt.Sprintf("every value of %s reached the target, %s %g", strings.Join(r.whole.Separate(), ", "), r.whole.Metric, *file.Target)
	}
	return why
}
