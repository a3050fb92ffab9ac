package spec

import (
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"

	"github.com/expr-lang/expr"
	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/parser"
	"github.com/expr-lang/expr/vm"
	"go.yaml.in/yaml/v3"

	"swath/internal/suggest"
	"swath/sweeps"
)

// requirement is a [sweeps.Requirement] written as a formula. The formula sees the worker's labels and resources:
//
//	labels      a mapping: labels.zone == "lab"; a label that the worker lacks is ""
//	cpus, gpus, slots        how many the worker has
//	memory, gpu_memory       bytes, of the machine and of its largest GPU;
//	                         KiB, MiB, GiB and TiB are numbers to compare them with
type requirement struct{ x *expression }

// String is the formula, as it was written.
func (r requirement) String() string { return r.x.source }

// Met reports whether the requirement is true of the worker. A formula that cannot be computed for the worker counts
// as false.
func (r requirement) Met(w sweeps.Worker) bool {
	v, err := vm.Run(r.x.program, workerEnvironment(w))
	met, ok := v.(bool)
	return err == nil && ok && met
}

// Remedy is empty, because the user wrote the requirement.
func (r requirement) Remedy() string { return "" }

// conditions calls fn with each condition of the requirements, and the names in it, until fn returns false.
func (s *Spec) conditions(fn func(r requirement, names [][]string) bool) {
	for _, r := range s.Requires {
		r, is := r.(requirement)
		if !is {
			continue
		}
		tree, err := parser.Parse(r.x.source)
		if err != nil {
			continue // no worker was ever asked
		}
		for _, n := range conjuncts(tree.Node) {
			names := linker{}
			ast.Walk(&n, names)
			part := &expression{source: n.String()}
			if part.compileFor(workerEnvironment(sweeps.Worker{})) == nil && !fn(requirement{part}, slices.Collect(maps.Values(names))) {
				return
			}
		}
	}
}

// NeverMet returns a condition of the requirements that no worker with these labels meets, whatever its machine is; empty if there is none.
// Machines add the labels in ofMachine.
func (s *Spec) NeverMet(labels map[string]string) (never string) {
	s.conditions(func(r requirement, names [][]string) bool {
		ofMachine := slices.ContainsFunc(names, func(path []string) bool {
			return len(path) != 2 || path[0] != "labels" || slices.Contains(ofMachine, path[1])
		})
		if !ofMachine && !r.Met(sweeps.Worker{Labels: labels}) {
			never = r.x.source
		}
		return never == ""
	})
	return never
}

// Least returns the cores and the memory that a worker must have at least, as the requirements say: 0 if they do not.
func (s *Spec) Least() (least sweeps.Resources) {
	s.conditions(func(r requirement, names [][]string) bool {
		about := func(what string) bool {
			return !slices.ContainsFunc(names, func(path []string) bool {
				return len(path) != 1 || !slices.Contains([]string{what, "KiB", "MiB", "GiB", "TiB"}, path[0])
			})
		}
		const most = 1 << 30 // cores, or MiB
		switch {
		case about("cpus"):
			n := sort.Search(most, func(n int) bool { return r.Met(sweeps.Worker{Total: sweeps.Resources{CPUs: float64(n)}}) })
			least.CPUs = max(least.CPUs, float64(n%most))
		case about("memory"):
			n := sort.Search(most, func(n int) bool { return r.Met(sweeps.Worker{Total: sweeps.Resources{Memory: int64(n) << 20}}) })
			least.Memory = max(least.Memory, int64(n%most)<<20)
		}
		return true
	})
	return least
}

// ofMachine are the labels that depend on the machine of a worker.
var ofMachine = []string{"os", "arch", "host", "gpu", sweeps.LabelBF16}

// conjuncts returns the conditions that "and" joins.
func conjuncts(n ast.Node) []ast.Node {
	if both, is := n.(*ast.BinaryNode); is && (both.Operator == "and" || both.Operator == "&&") {
		return append(conjuncts(both.Left), conjuncts(both.Right)...)
	}
	return []ast.Node{n}
}

// workerEnvironment is what requirements see of a worker.
func workerEnvironment(w sweeps.Worker) map[string]any {
	labels := w.Labels
	if labels == nil {
		labels = map[string]string{}
	}
	most := int64(0)
	for _, g := range w.GPUs {
		most = max(most, g.Memory)
	}
	return map[string]any{
		"labels": labels,
		"cpus":   w.Total.CPUs, "memory": int(w.Total.Memory),
		"gpus": len(w.GPUs), "gpu_memory": int(most), "slots": w.Slots,
		"KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30, "TiB": 1 << 40,
	}
}

// requires decodes the sweep's requirements: one formula, or a list of them.
func (d *decoder) requires(n *yaml.Node) (list []sweeps.Requirement) {
	for _, x := range d.formulas(n, "requirement") {
		if err := x.compileFor(workerEnvironment(sweeps.Worker{})); err != nil {
			d.explainRequirement(x, err)
			continue
		}
		list = append(list, requirement{x})
	}
	return list
}

// compileFor compiles an expression that must be true or false, for an environment.
func (x *expression) compileFor(env map[string]any) error {
	options := append([]expr.Option{expr.Env(env), expr.AsBool()}, checkedArithmetic()...)
	for name := range nondeterministic {
		options = append(options, expr.DisableBuiltin(name))
	}
	program, err := guarded(func() (*vm.Program, error) { return expr.Compile(x.source, options...) })
	x.program, x.result = program, kindBool
	return err
}

// explainRequirement reports an error of compiling a requirement.
func (d *decoder) explainRequirement(x *expression, err error) {
	at, message := x.locateError(err)
	switch name, unknown := strings.CutPrefix(message, "unknown name "); {
	case unknown && nondeterministic[name] != "":
		message = fmt.Sprintf("%s() is not available: a requirement must not depend on %s", name, nondeterministic[name])
	case unknown:
		names := slices.Sorted(maps.Keys(workerEnvironment(sweeps.Worker{})))
		message = fmt.Sprintf("unknown name %q", name)
		if hint := suggest.DidYouMean(name, names); hint != "" {
			message += hint
		} else {
			message += fmt.Sprintf("; hint: for a worker's label, write labels.%s; the other names are %s", name, strings.Join(names, ", "))
		}
	case message == "unexpected token EOF":
		message = "the expression is incomplete"
	case strings.HasPrefix(message, "expected bool"):
		message = `a requirement must be true or false, as in labels.gpu == "a100"; ` + message
	default:
		message += operatorHint(x.source, message)
	}
	d.errorAt(at, "%s: %s", x.owner, message)
}
