package analysis

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"

	"gonum.org/v1/gonum/stat/distuv"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Importances shows which parameters decide whether a trial is among the best.
type Importances struct {
	Trials, Best int    // how many trials or settings were compared, and how many of them count as the best
	Unit         string // what was compared: "trial", or "setting" for the mean of trials that differ only in their seed
	Parameters   []Importance
}

// Compared returns the number of the best and of all that were compared, as in "10 of 200 trials".
func (l Importances) Compared() string {
	return fmt.Sprintf("%d of %d %ss", l.Best, l.Trials, Noun(l.Unit))
}

// Noun returns the word for a unit in text. The JSON API calls a configuration "setting".
func Noun(unit string) string { return strings.Replace(unit, "setting", "configuration", 1) }

// Importance is the importance of one parameter.
type Importance struct {
	Parameter string
	Share     float64 // of the importance of all parameters; 0 if chance explains as much
}

// chance is the significance level. A difference counts as importance only if chance gives it more rarely.
const chance = 0.01

// ImportancesOf computes the importance of each parameter that varies, the most important first.
//
// It is PED-ANOVA (Watanabe et al., arXiv 2304.10255): the Pearson divergence between the values
// that the best tenth of the trials have and the values that all trials have. It differs from the
// paper in three ways. The density of a number is estimated by cells that hold equally many trials,
// so a logarithmic scale changes nothing. The divergence that chance alone is expected to give is
// subtracted, so a parameter of many values gains nothing by them. A parameter whose divergence is
// probable by chance has no importance, because shares of noise would look like findings.
//
// It compares trials that finished with a value of the objective, and trials that diverged. Trials that diverged or violate a
// metric constraint are never among the best.
func ImportancesOf(file *spec.Spec, rows []results.Row) Importances {
	trials, names, unit := contenders(file, rows)
	n := len(trials)
	out := Importances{Trials: n, Best: max(n/10, min(n/3, 10)), Unit: unit}
	if out.Best == 0 {
		return out
	}

	// Trials that are equally good at the border share the remaining places. If their index decided instead,
	// the order of a grid would look like importance.
	for i := range trials {
		trials[i].at = i
	}
	unsorted := slices.Clone(trials)
	slices.SortFunc(trials, func(a, b costly) int { return cmp.Or(cmp.Compare(a.cost, b.cost), a.at-b.at) })
	for rank, t := range trials {
		unsorted[t.at].at = rank
	}
	border := trials[out.Best-1].cost
	better, _ := slices.BinarySearchFunc(trials, border, func(t costly, v float64) int { return cmp.Compare(t.cost, v) })
	equal := 0
	for _, t := range trials[better:] {
		if t.cost == border {
			equal++
		}
	}
	weights := make([]float64, n)
	for i := range trials {
		switch {
		case i < better:
			weights[i] = 1
		case i < better+equal:
			weights[i] = float64(out.Best-better) / float64(equal)
		}
	}

	total := 0.0
	values := make([]paramValue, n)
	for _, name := range names {
		for i, v := range valuesOf(unsorted, name) { // reading rows in the order of their memory is several times as fast
			values[unsorted[i].at] = v
		}
		importance := divergence(cellsOf(values, min(max(out.Best/3, 3), 10)), weights)
		total += importance
		out.Parameters = append(out.Parameters, Importance{name, importance})
	}
	for i := range out.Parameters {
		if total > 0 {
			out.Parameters[i].Share /= total
		}
	}
	slices.SortStableFunc(out.Parameters, func(a, b Importance) int { return cmp.Compare(b.Share, a.Share) })
	return out
}

// SampledImportances is like [ImportancesOf] for the trials of a dataset that match a filter expression. If more than limit trials match,
// it compares a random sample of that size, and total is the number of matches. Otherwise total is the number of trials that were compared.
func SampledImportances(d *results.Dataset, file *spec.Spec, where string, limit int) (found Importances, total int, err error) {
	rows, total, err := d.Sample(where, limit)
	if err != nil {
		return found, 0, err
	}
	found = ImportancesOf(file, rows)
	if total <= limit {
		total = found.Trials
	}
	return found, total, nil
}

// costly is a trial with its cost.
type costly struct {
	row  *results.Row
	cost float64 // its best value of the objective: the smaller, the better
	at   int     // its position in another order of the trials
}

// contenders returns the trials that finished with a value of the objective, the trials that diverged, and the tuned parameters that
// vary among them. It omits derived parameters, because they only repeat other parameters.
//
// Trials that differ only in averaged parameters count as one, with their mean. Otherwise the five seeds of one good configuration would
// count as five independent trials, and the best trials would be those of the easiest fold. The exception is the seed of a grid,
// which is combined with all values alike. With separate parameters, the cost is the rank within the trial's part.
func contenders(file *spec.Spec, rows []results.Row) (trials []costly, names []string, unit string) {
	roles := rolesOf(file, rows)
	rows = roles.latest(rows)
	for i := range rows {
		r := &rows[i]
		value, contends := r.Contends(file.Objective.Name)
		cost := file.Objective.Goal.Cost(value)
		if !contends {
			if _, has := r.Best[file.Objective.Name]; r.Class != sweeps.ClassDiverged && (!has || r.State != sweeps.TrialFinished) {
				continue
			}
			cost = math.Inf(1)
		}
		trials = append(trials, costly{row: r, cost: cost})
	}
	omitted := slices.Concat(roles.separate, roles.progress)
	for _, p := range file.Space.Parameters() {
		if p.Distribution == spec.Derived {
			omitted = append(omitted, p.Name)
		}
	}
	within := func(groups []string) func(string) bool {
		return func(name string) bool {
			return slices.ContainsFunc(groups, func(group string) bool { return name == group || strings.HasPrefix(name, group+".") })
		}
	}
	names = slices.DeleteFunc(results.ParamsOf(rows), func(name string) bool {
		if within(omitted)(name) || len(trials) == 0 {
			return true
		}
		first, has := trials[0].row.Params.Get(name)
		return !slices.ContainsFunc(trials, func(t costly) bool {
			v, also := t.row.Params.Get(name)
			return also != has || !reflect.DeepEqual(v, first)
		})
	})
	unit = "trial"
	if slices.ContainsFunc(names, within(roles.average)) && (file.Method != spec.Grid || roles.ofRole(spec.Average) != nil) {
		names = slices.DeleteFunc(names, within(roles.average))
		groups := groupBy(trials, func(t costly) string { return roles.key(t.row.Params) })
		if len(groups) < len(trials) {
			unit = "setting"
		}
		trials = nil
		for _, group := range groups {
			mean := costly{row: group[0].row}
			for _, t := range group {
				mean.cost += t.cost
			}
			mean.cost /= float64(len(group))
			trials = append(trials, mean)
		}
	}
	if roles.separate != nil {
		parts := groupBy(trials, func(t costly) string { return pointKey(t.row.Params, roles.separate...) })
		for _, part := range parts {
			costs := make([]float64, len(part))
			for i, t := range part {
				costs[i] = t.cost
			}
			slices.Sort(costs)
			for i := range part {
				rank, _ := slices.BinarySearch(costs, part[i].cost)
				part[i].cost = float64(rank) / float64(len(part))
			}
		}
		trials = slices.Concat(parts...)
	}
	return trials, names, unit
}

// paramValue is the value of a parameter in a trial. The number is converted once, because it is read many times.
type paramValue struct {
	raw      any
	number   float64
	isNumber bool
}

// valuesOf returns the trials' values of a parameter.
func valuesOf(trials []costly, name string) []paramValue {
	values := make([]paramValue, len(trials))
	for i, t := range trials {
		v, _ := t.row.Params.Get(name)
		number, isNumber := results.AsNumber(v)
		values[i] = paramValue{v, number, isNumber}
	}
	return values
}

// few is how many numbers a grid usually has for one parameter. Each of them has a cell of its own. In a shared
// cell, a rate that all the best trials have would be hidden by the rate beside it.
const few = 8

// cellsOf puts values into cells. Each distinct value has a cell of its own. But if there are more distinct numbers
// than `most` and than few, the numbers share `most` cells, with about as many values in each.
func cellsOf(values []paramValue, most int) []int {
	var numbers []float64
	distinct, limit := map[float64]bool{}, max(most, few)
	for _, v := range values {
		if v.isNumber {
			if numbers = append(numbers, v.number); len(distinct) <= limit {
				distinct[v.number] = true
			}
		}
	}
	shared := len(distinct) > limit
	cells, byKey := make([]int, len(values)), map[string]int{}
	var key []byte
	for i, v := range values {
		if shared && v.isNumber {
			continue
		}
		key = sweeps.AppendPoint(key[:0], v.raw)
		cell, known := byKey[string(key)]
		if !known {
			cell = len(byKey)
			byKey[string(key)] = cell
		}
		cells[i] = cell
	}
	if !shared {
		return cells
	}
	slices.Sort(numbers)
	for i, v := range values {
		if v.isNumber {
			first, _ := slices.BinarySearch(numbers, v.number)
			cells[i] = len(byKey) + first*most/len(numbers)
		}
	}
	return cells
}

// fewTrials are too few for the chi-squared distribution: it underestimates how often two of eight trials agree by chance.
const fewTrials = 100

// divergence returns Pearson's divergence of the weight in the cells from the number of values in them, less
// the mean that chance gives. It is 0 if chance often gives as much.
func divergence(cells []int, weights []float64) float64 {
	n := float64(len(cells))
	counts := make([]float64, slices.Max(cells)+1)
	var sum, squares float64
	for i, cell := range cells {
		counts[cell]++
		sum += weights[i]
		squares += weights[i] * weights[i]
	}
	draws := sum * sum / squares // the effective number: this many trials of weight 1 are as uncertain
	freedom := -1.0
	for _, count := range counts {
		if count > 0 {
			freedom++
		}
	}
	if freedom == 0 || draws > n-1e-6 {
		return 0
	}
	best := make([]float64, len(counts))
	pearson := func(weights []float64) (d float64) {
		clear(best)
		for i, cell := range cells {
			best[cell] += weights[i]
		}
		for cell, count := range counts {
			if count > 0 {
				p, q := best[cell]/sum, count/n
				d += (p - q) * (p - q) / q
			}
		}
		return d
	}
	found := pearson(weights)
	// For trials that are drawn without replacement, this is the mean divergence for each degree of freedom.
	// Measured in this unit, the divergence is distributed as chi-squared.
	each := (n - draws) / (n - 1) / draws
	if (distuv.ChiSquared{K: freedom}).Survival(found/each) > chance || len(cells) <= fewTrials && !rare(weights, pearson, found) {
		return 0
	}
	return found - freedom*each
}

// rare reports whether chance seldom gives as much as was found. It shuffles the weights of the trials to find out.
func rare(weights []float64, pearson func([]float64) float64, found float64) bool {
	const shuffles = 2000
	weights = slices.Clone(weights)
	r := rand.New(rand.NewPCG(1, 1))
	often := 0
	for range shuffles {
		r.Shuffle(len(weights), func(i, j int) { weights[i], weights[j] = weights[j], weights[i] })
		if pearson(weights) > found-1e-9 {
			often++
		}
	}
	return float64(often) <= chance*shuffles
}

// WriteImportances prints the importances; a table shows them as bars, too.
func WriteImportances(w io.Writer, format results.Format, list Importances, layout results.Layout) error {
	const widest = 30
	headings := []results.Heading{{Name: "parameter"}, {Name: "importance", Metric: true}}
	if format == results.Table {
		headings = append(headings, results.Heading{Verbatim: true, Rank: 1})
	}
	rows := make([][]any, len(list.Parameters))
	for i, p := range list.Parameters {
		var share any = p.Share
		if p.Share == 0 && !format.Exact() {
			share = nil // too little is known, which a 0 would hide
		}
		rows[i] = []any{p.Parameter, share}
		if format == results.Table {
			rows[i] = append(rows[i], strings.Repeat("█", int(math.Ceil(p.Share*widest))))
		}
	}
	layout.Empty = cmp.Or(layout.Empty, "no parameter varies")
	return results.WriteTable(w, format, headings, rows, layout)
}
