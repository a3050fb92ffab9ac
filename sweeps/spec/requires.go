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

// forEachRequiredCondition calls fn with each condition of the requirements, and the names in it, until fn returns false.
func (s *Spec) forEachRequiredCondition(fn func(r requirement, names [][]string) bool) {
	for _, r := range s.Requires {
		r, ok := r.(requirement)
		if !ok {
			continue
		}
		tree, err := parser.Parse(r.x.source)
		if err != nil {
			continue // no worker was ever asked
		}
		for _, n := range conjuncts(tree.Node) {
			names := pathCollector{}
			ast.Walk(&n, names)
			part := &expression{source: n.String()}
			if part.compileCondition(workerEnvironment(sweeps.Worker{})) == nil && !fn(requirement{part}, slices.Collect(maps.Values(names))) {
				return
			}
		}
	}
}

// UnsatisfiableRequirement returns a condition of the requirements that no worker with these labels meets, whatever its machine is; empty if there is none.
// Machines add the labels in machineLabels.
func (s *Spec) UnsatisfiableRequirement(labels map[string]string) (unmet string) {
	s.forEachRequiredCondition(func(r requirement, names [][]string) bool {
		dependsOnMachine := slices.ContainsFunc(names, func(path []string) bool {
			return len(path) != 2 || path[0] != "labels" || slices.Contains(machineLabels, path[1])
		})
		if !dependsOnMachine && !r.Met(sweeps.Worker{Labels: labels}) {
			unmet = r.x.source
		}
		return unmet == ""
	})
	return unmet
}

// MinWorkerResources returns the cores and the memory that a worker must have at least, as the requirements say: 0 if they do not.
func (s *Spec) MinWorkerResources() (least sweeps.Resources) {
	s.forEachRequiredCondition(func(r requirement, names [][]string) bool {
		readsOnly := func(resource string) bool {
			return !slices.ContainsFunc(names, func(path []string) bool {
				return len(path) != 1 || !slices.Contains([]string{resource, "KiB", "MiB", "GiB", "TiB"}, path[0])
			})
		}
		// Bisect for the smallest amount that meets the condition. If none does, the search returns limit, and n%limit is 0.
		const limit = 1 << 30 // cores, or MiB
		switch {
		case readsOnly("cpus"):
			n := sort.Search(limit, func(n int) bool { return r.Met(sweeps.Worker{Total: sweeps.Resources{CPUs: float64(n)}}) })
			least.CPUs = max(least.CPUs, float64(n%limit))
		case readsOnly("memory"):
			n := sort.Search(limit, func(n int) bool { return r.Met(sweeps.Worker{Total: sweeps.Resources{Memory: int64(n) << 20}}) })
			least.Memory = max(least.Memory, int64(n%limit)<<20)
		}
		return true
	})
	return least
}

// machineLabels are the labels that depend on the machine of a worker.
var machineLabels = []string{"os", "arch", "host", "gpu", sweeps.LabelBF16}

// conjuncts returns the conditions that "and" joins.
func conjuncts(n ast.Node) []ast.Node {
	if both, ok := n.(*ast.BinaryNode); ok && (both.Operator == "and" || both.Operator == "&&") {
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
	maxGPUMemory := int64(0)
	for _, g := range w.GPUs {
		maxGPUMemory = max(maxGPUMemory, g.Memory)
	}
	return map[string]any{
		"labels": labels,
		"cpus":   w.Total.CPUs, "memory": int(w.Total.Memory),
		"gpus": len(w.GPUs), "gpu_memory": int(maxGPUMemory), "slots": w.Slots,
		"KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30, "TiB": 1 << 40,
	}
}

// decodeRequires decodes the sweep's requirements: one formula, or a list of them.
func (d *decoder) decodeRequires(n *yaml.Node) (list []sweeps.Requirement) {
	for _, x := range d.decodeExpressions(n, "requirement") {
		if err := x.compileCondition(workerEnvironment(sweeps.Worker{})); err != nil {
			d.reportRequirementError(x, err)
			continue
		}
		list = append(list, requirement{x})
	}
	return list
}

// compileCondition compiles an expression that must be true or false, for an environment.
func (x *expression) compileCondition(env map[string]any) error {
	options := append([]expr.Option{expr.Env(env), expr.AsBool()}, checkedArithmetic()...)
	for name := range nondeterministic {
		options = append(options, expr.DisableBuiltin(name))
	}
	program, err := catchPanic(func() (*vm.Program, error) { return expr.Compile(x.source, options...) })
	x.program, x.result = program, kindBool
	return err
}

// reportRequirementError reports an error of compiling a requirement.
func (d *decoder) reportRequirementError(x *expression, err error) {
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
	d.errorAt(at, "%s: %s", x.subject, message)
}
