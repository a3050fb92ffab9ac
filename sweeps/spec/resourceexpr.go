package spec

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/expr-lang/expr"
	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/file"
	"github.com/expr-lang/expr/types"
	"go.yaml.in/yaml/v3"

	"swath/internal/bytesize"
	"swath/internal/lazyregexp"
	"swath/internal/splitmix"
	"swath/sweeps"
)

// computableResources are the keys of resources that accept an expression.
var computableResources = []string{"cpus", "gpus", "gpu_memory", "memory"}

// memoryUnits are the constants of resource expressions. They are floats, so that a product cannot wrap around.
var memoryUnits = map[string]float64{"KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30, "TiB": 1 << 40}

// unitMistake matches the compiler's messages about 4GiB and 4 * GB.
var unitMistake = lazyregexp.New(`(?i)^(bad number syntax: "[\d.]+[kmgt]|(unknown name |unexpected token Identifier\(")[kmgt]i?b\b)`)

// resourceExpr computes one key of resources from a trial's parameters.
type resourceExpr struct {
	*expression
	key    string
	inputs []*param
}

// decodeResourceExpr decodes {expr: ...}. It returns nil after an error.
func (d *decoder) decodeResourceExpr(resource entry) *resourceExpr {
	owner := "resources." + resource.key
	entries, _ := d.decodeMapping(resource.value, owner)
	if len(entries) != 1 || entries[0].key != "expr" {
		d.errorf(resource.value, "%s must be an amount, or a mapping with only the key expr; "+
			"hint: compute it from the parameters with a quoted expression, as in %s: {expr: 'PARAMETER'}", owner, resource.key)
		return nil
	}
	x := d.decodeExpression(entries[0].value, owner)
	if x == nil {
		return nil
	}
	return &resourceExpr{expression: x, key: resource.key}
}

// isResourceExpr reports whether an entry of resources is meant as an expression.
func isResourceExpr(e entry) bool {
	return e.value.Kind == yaml.MappingNode && slices.Contains(computableResources, e.key)
}

// expressionSigns matches what an amount never contains, but an expression or a macro does.
var expressionSigns = lazyregexp.New(`[*/?\[$]| [-+] `)

// compileResources compiles the resource expressions, once the parameters are known.
func (d *decoder) compileResources(s *Spec) {
	for _, r := range s.resourceExprs {
		// The parameters have no static types, because include, extend and edits give them values that the file does not list.
		env := types.Map{}
		for unit := range memoryUnits {
			env[unit] = types.Float64
		}
		for _, p := range s.Space.params {
			setNested(env, p.path, kindAny.exprType())
		}
		err := r.resolveInputs(s.Space)
		if err == nil {
			err = r.compileWith(false, expr.Env(env), expr.Patch(stringKeys{}))
		}
		var fe *file.Error
		switch {
		case errors.As(err, &fe) && unitMistake().MatchString(fe.Message):
			d.errorAt(r.positionAt(fe.Column), "%s has an invalid unit; hint: multiply by KiB, MiB, GiB or TiB, as in 4 * GiB", r.subject)
		case err != nil:
			d.reportExpressionError(r.expression, s.Space, err)
		}
		for _, i := range r.inputParams {
			r.inputs = append(r.inputs, s.Space.params[i])
		}
	}
}

// stringKeys is an ast.Visitor that makes {32: 4, 64: 8}[batch_size] work. The keys of a map literal are always strings.
type stringKeys struct{}

func (stringKeys) Visit(n *ast.Node) {
	if member, ok := (*n).(*ast.MemberNode); ok {
		if _, isLiteral := member.Node.(*ast.MapNode); isLiteral {
			member.Property = &ast.BuiltinNode{Name: "string", Arguments: []ast.Node{member.Property}}
		}
	}
}

// ComputedResources returns the keys of resources that have an expression. It is empty if all trials have the same request.
func (s *Spec) ComputedResources() (keys []string) {
	for _, r := range s.resourceExprs {
		keys = append(keys, r.key)
	}
	return keys
}

// ResourcesSource returns the text of the resource expressions, or "" if there are none.
func (s *Spec) ResourcesSource() string {
	var list []string
	for _, r := range s.resourceExprs {
		list = append(list, fmt.Sprintf("%s (%s)", r.key, r.source))
	}
	slices.Sort(list)
	return strings.Join(list, ", ")
}

// ResourcesOf returns the request of the trial with these parameters. It is safe for concurrent use.
func (s *Spec) ResourcesOf(params sweeps.Params) (sweeps.Resources, error) {
	needs := s.TrialResources()
	for _, r := range s.resourceExprs {
		if err := r.compute(params, &needs); err != nil {
			return sweeps.Resources{}, err
		}
	}
	return needs, nil
}

// compute evaluates the expression, and sets its resource in needs. A parameter that the trial lacks is nil.
func (r *resourceExpr) compute(params sweeps.Params, needs *sweeps.Resources) error {
	env := map[string]any{}
	for unit, size := range memoryUnits {
		env[unit] = size
	}
	values := make([]any, len(r.inputs))
	for i, p := range r.inputs {
		values[i], _ = params.Get(p.name())
		setNested(env, p.path, toExprValue(values[i], kindAny))
	}
	result, err := expr.Run(r.program, env)
	if fe := (*file.Error)(nil); errors.As(err, &fe) {
		err = errors.New(strings.TrimPrefix(fe.Message, "runtime error: "))
	}
	switch {
	case err == nil && result == nil, err != nil && strings.Contains(err.Error(), "<nil>"):
		err = errors.New("a value is missing; hint: add the missing key, or give a default with ??, as in ({small: 4}[model] ?? 10)")
		if i := slices.Index(values, nil); i >= 0 {
			err = fmt.Errorf("the trial has no %s; hint: give a default, as in (%[1]s ?? 1)", r.inputs[i].name())
		}
	case err == nil:
		err = r.storeResult(result, needs)
	}
	if err != nil {
		return &evaluationError{x: r.expression, point: describePoint(r.inputs, values), reason: err.Error()}
	}
	return nil
}

// storeResult validates a result of the expression, and stores it in needs.
func (r *resourceExpr) storeResult(result any, needs *sweeps.Resources) error {
	isMemory := r.key == "memory" || r.key == "gpu_memory"
	amount := asNumber(result)
	if text, isText := result.(string); isText && isMemory {
		size, err := bytesize.Parse(text)
		if err != nil {
			return err
		}
		amount = float64(size)
	}
	if whole := math.Round(amount); math.Abs(amount-whole) < 1e-9 { // 0.1 * 3 * 10 is 3 GPUs
		amount = whole
	}
	switch {
	case math.IsNaN(amount), math.IsInf(amount, 0):
		return fmt.Errorf("it gives %s, which is not a finite number", shorten(fmt.Sprint(result)))
	case amount < 0:
		return fmt.Errorf("it gives %g, which is negative", amount)
	case amount >= math.MaxInt64, r.key == "gpus" && amount > maxGPUs:
		return fmt.Errorf("it gives %g, which is more than any machine has", amount)
	case amount == 0 && (r.key == "gpus" || r.key == "gpu_memory"):
		return errors.New("it gives 0, but either all trials of a sweep use a GPU or none does; " +
			"hint: request a small share of a GPU, or run the CPU trials as another sweep")
	case isMemory && amount > 0 && amount < 1<<20:
		return fmt.Errorf("it gives %g bytes, which is less than 1MiB; hint: multiply by a unit, as in (%s) * GiB", amount, r.source)
	case r.key == "gpus" && amount > 1 && amount != math.Trunc(amount):
		return fmt.Errorf("it gives %g, which is neither an integer nor a fraction below 1; hint: round it up with ceil(...)", amount)
	}
	switch r.key {
	case "cpus":
		needs.CPUs = amount
	case "gpus":
		needs.GPUs = max(amount, minGPUShare)
	case "gpu_memory":
		needs.GPUMemory = int64(amount)
	case "memory":
		needs.Memory = int64(amount)
	}
	return nil
}

// How many trials [Plan.ResourceRequests] computes at most.
const (
	sampledOfGrid  = 10_000
	sampledOfDraws = 1000
)

// ResourceRequests returns the requests of the plan's trials, or of a sample if the plan is large or adaptive. It is empty for constant
// resources. The error is about the first trial whose request cannot be computed; the list still has the others. The result is cached.
func (p *Plan) ResourceRequests() ([]sweeps.Resources, error) {
	if len(p.spec.resourceExprs) == 0 {
		return nil, nil
	}
	p.requests.once.Do(func() {
		for trial := range p.sampleTrials {
			needs, err := p.spec.ResourcesOf(trial.Params)
			var failed *evaluationError
			if !errors.As(err, &failed) {
				p.requests.list = append(p.requests.list, needs)
			} else if p.requests.err == nil {
				p.requests.err = p.spec.errorAt(failed.x.at, "%v", failed)
			}
		}
	})
	return p.requests.list, p.requests.err
}

// sampleTrials yields the first trials. A large grid that runs to its end is sampled at random instead, because its first trials all
// have the same value of the slowest parameter.
func (p *Plan) sampleTrials(yield func(sweeps.PlannedTrial) bool) {
	tries := sampledOfGrid
	left := p.RunCap() // without a cap it is 0, and counting down never returns to 0
	if p.isSampled {
		tries = sampledOfDraws
	}
	atRandom := !p.isSampled && left == 0 && p.Size() > sampledOfGrid
	next := int64(0)
	for try := range tries {
		if atRandom {
			next = int64(splitmix.Mix(uint64(try)) % uint64(p.Size()))
		}
		i := p.NextCandidateIndex(next)
		if i >= p.Size() && !atRandom {
			return
		}
		next = i + 1
		trial, err := p.At(i)
		if err != nil { // it is excluded or past the end, or fails for a reason of its own
			continue
		}
		left--
		if !yield(trial) || left == 0 {
			return
		}
	}
}
