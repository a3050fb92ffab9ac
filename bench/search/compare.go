package search

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"swath/sweeps/search"
	"swath/sweeps/spec"
)

// builtinProposer returns a method of swath that proposes points; nil for any other.
func builtinProposer(name string) Method {
	if name == "random" {
		return search.Random
	}
	return spec.Method(name).Proposer()
}

// bayesWithRunCap returns bayes as a sweep with this run_cap runs it.
func bayesWithRunCap(trials int) Method {
	return func(s search.Space, h search.History, seed uint64) search.Proposal {
		h.InitialPoints = search.InitialPointCount(int64(trials))
		return search.Bayes(s, h, seed)
	}
}

// isSwathMethod reports whether swath has a method.
func isSwathMethod(method string) bool {
	return builtinProposer(method) != nil || epochMethods[method] != nil
}

// MethodEntry is a method in a comparison.
type MethodEntry struct {
	Name  string `json:"name"`  // a name that swath does not have is a method of the rival
	Seeds int    `json:"seeds"` // searches on each problem; 0 for as many as the others have
}

// ParseMethods reads names of methods, separated by commas. A name may end in a colon and a number of seeds.
func ParseMethods(list string) (entries []MethodEntry, err error) {
	for _, text := range strings.Split(list, ",") {
		name, number, has := strings.Cut(strings.TrimSpace(text), ":")
		e := MethodEntry{Name: name}
		if has {
			if e.Seeds, err = strconv.Atoi(number); err != nil || e.Seeds < 1 {
				return nil, fmt.Errorf("method %q: %q is not a number of seeds", text, number)
			}
		}
		entries = append(entries, e)
	}
	return entries, nil
}

// Options say what to compare.
type Options struct {
	Trials   int           // of each search
	Parallel []int         // trials at a time; each is a comparison of its own
	Seeds    int           // searches of a method on a problem, unless its entry says otherwise
	Methods  []MethodEntry // by default random search, tpe, bayes and all of the rival
	Rival    []string      // the command of another search library; see [Rival]
	Models   string        // a directory of recorded models, which then are the problems; see LoadModelProblems
	Record   string        // a file of finished searches, from which an interrupted comparison resumes; may be empty
}

// Row is what a method achieved on a problem, or over all of them.
type Row struct {
	Parallel int    `json:"parallel"`
	Problem  string `json:"problem"`
	Method   string `json:"method"`
	Seeds    int    `json:"seeds"`
	// Regret is the median over the seeds, after a quarter, a half and all of the trials;
	// over all problems it is the geometric mean of the medians.
	Regret [3]float64 `json:"regret"`
}

// minRegret replaces smaller regrets in comparisons, and in geometric means, which a regret of zero would make zero.
const minRegret = 1e-4

// AllProblems is the name of the rows over all problems.
const AllProblems = "all"

// comparison is the state of a running comparison.
type comparison struct {
	Options
	rival *Rival
	cache *regretCache
}

// Compare runs every method on every problem, and passes each row to onRow as soon as it is known. All methods search with
// the same seeds.
func Compare(ctx context.Context, o Options, onRow func(Row)) (err error) {
	c := comparison{Options: o}
	problems, err := c.problems()
	if err != nil {
		return err
	}
	if len(o.Rival) > 0 {
		if c.rival, err = StartRival(ctx, o.Rival); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, c.rival.Close()) }()
	}
	if len(o.Methods) == 0 {
		if c.Methods, err = c.defaultMethods(); err != nil {
			return err
		}
	}
	if c.cache, err = openRegretCache(o.Record); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.cache.close()) }()
	for _, parallel := range o.Parallel {
		meanLogRegrets := make([][3]float64, len(c.Methods))
		for _, p := range problems {
			for k, m := range c.Methods {
				row, err := c.measureMethod(ctx, p, m, parallel)
				if err != nil {
					return err
				}
				onRow(row)
				for i, v := range row.Regret {
					meanLogRegrets[k][i] += math.Log(max(v, minRegret)) / float64(len(problems))
				}
			}
		}
		for k, m := range c.Methods {
			row := Row{Parallel: parallel, Problem: AllProblems, Method: m.Name, Seeds: c.seedCount(m)}
			for i, v := range meanLogRegrets[k] {
				row.Regret[i] = math.Exp(v)
			}
			onRow(row)
		}
	}
	return nil
}

func (o Options) problems() ([]*Problem, error) {
	if o.Models != "" {
		return LoadModelProblems(o.Models)
	}
	return Problems(), nil
}

// defaultMethods returns the methods of a comparison that names none.
func (c *comparison) defaultMethods() ([]MethodEntry, error) {
	entries := []MethodEntry{{Name: "random"}, {Name: "tpe"}, {Name: "bayes"}}
	if c.rival == nil {
		return entries, nil
	}
	more, err := c.rival.Methods()
	return append(entries, more...), err
}

func (c *comparison) seedCount(m MethodEntry) int {
	if m.Seeds > 0 {
		return m.Seeds
	}
	return c.Seeds
}

// measureMethod lets a method search on a problem, once for each seed.
func (c *comparison) measureMethod(ctx context.Context, p *Problem, m MethodEntry, parallel int) (Row, error) {
	row := Row{Parallel: parallel, Problem: p.Name, Method: m.Name, Seeds: c.seedCount(m)}
	var regrets [3][]float64
	for seed := uint64(1); seed <= uint64(row.Seeds); seed++ {
		if err := ctx.Err(); err != nil {
			return row, err
		}
		s := searchKey{Problem: p.Name, Method: m.Name, Parallel: parallel, Trials: c.Trials, Seed: seed}
		regret, err := c.cache.getOrRun(s, func() ([3]float64, error) { return c.runSearch(p, s) })
		if err != nil {
			return row, cmp.Or(ctx.Err(), err)
		}
		for i := range regrets {
			regrets[i] = append(regrets[i], regret[i])
		}
	}
	for i := range regrets {
		row.Regret[i] = median(regrets[i])
	}
	return row, nil
}

// runSearch runs a search, and returns its regret after a quarter, a half and all of its trials.
func (c *comparison) runSearch(p *Problem, s searchKey) (regrets [3]float64, err error) {
	if p.Curve != nil && s.Parallel != 1 {
		return regrets, fmt.Errorf("problem %s has learning curves, so its trials run one at a time, not %d", p.Name, s.Parallel)
	}
	var regretByTrial []float64
	switch propose := builtinProposer(s.Method); {
	case spec.Method(s.Method) == spec.Bayes:
		regretByTrial = Run(p, bayesWithRunCap(s.Trials), s.Trials, s.Parallel, s.Seed)
	case propose != nil:
		regretByTrial = Run(p, propose, s.Trials, s.Parallel, s.Seed)
	case isSwathMethod(s.Method):
		regretByTrial, err = RunWithEpochBudget(p, s.Method, s.Trials, s.Seed)
	case c.rival == nil:
		known := slices.DeleteFunc(spec.Methods(), func(m spec.Method) bool { return !isSwathMethod(string(m)) })
		err = fmt.Errorf("method %q: swath has %v; a rival may have others", s.Method, known)
	default:
		regretByTrial, err = c.rival.Run(p, s.Method, s.Trials, s.Parallel, s.Seed)
	}
	if err != nil {
		return regrets, err
	}
	for i, divisor := range []int{4, 2, 1} {
		regrets[i] = max(0, regretByTrial[len(regretByTrial)/divisor-1])
	}
	return regrets, nil
}

func median(values []float64) float64 {
	slices.Sort(values)
	n := len(values)
	return (values[n/2] + values[(n-1)/2]) / 2
}
