package spec

import (
	"encoding/json"
	"errors"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/pyformat"
	"swath/sweeps/search"
)

const ours = "testdata/corpus"

// corpora are directories with sweep files in wandb/, and with what W&B's own engine and client make of them in the others.
// One is ours. The other has 120 published files: it is the environment's SWATH_CORPUS, or shared/corpus beside one of the
// directories above.
func corpora() []string {
	if dir := os.Getenv("SWATH_CORPUS"); dir != "" {
		return []string{ours, dir}
	}
	dir, _ := filepath.Abs(".") // without it there is ours
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		candidate := filepath.Join(dir, "shared", "corpus")
		if _, err := os.Stat(filepath.Join(candidate, "wandb")); err == nil {
			return []string{ours, candidate}
		}
	}
	return []string{ours}
}

// asked is a sweep file of a corpus.
type asked struct {
	corpus, name string
	source       []byte
}

// TestCorpus expects of each file the trials, types, quantiles, bands and command lines that W&B has.
func TestCorpus(t *testing.T) {
	for _, corpus := range corpora() {
		paths, err := filepath.Glob(filepath.Join(corpus, "wandb", "*.yaml"))
		if err != nil || len(paths) == 0 {
			t.Fatalf("no sweep files in %s: %v", corpus, err)
		}
		agree, compared, skipped := 0, map[string]int{}, false
		for _, path := range paths {
			source, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			f := asked{corpus, strings.TrimSuffix(filepath.Base(path), ".yaml"), source}
			if t.Run(f.name, func(t *testing.T) {
				if corpus != ours { // the default tier depends on no file outside of the repository
					defer func() { skipped = t.Skipped() }()
					testutil.E2E(t)
				}
				f.verdict(t)
				f.checkNoResultIsHidden(t)
				compared["points of grids"] += f.grid(t)
				compared["bands"] += f.bands(t)
				compared["command lines"] += f.commands(t)
				compared["quantiles"] += f.quantiles(t)
			}) {
				agree++
			}
		}
		if skipped {
			continue
		}
		t.Logf("%s: %d of %d files agree; compared were %v", corpus, agree, len(paths), compared)
		if compared["points of grids"] == 0 || compared["command lines"] == 0 || compared["quantiles"] == 0 {
			t.Errorf("%s has no answers", corpus)
		}
	}
}

// expected reads what W&B answered for the file; false if it was not asked.
func (f asked) expected(t *testing.T, dir string, into any) bool {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(f.corpus, dir, f.name+".json"))
	if errors.Is(err, os.ErrNotExist) {
		return false
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(b, into); err != nil {
		t.Fatalf("%s/%s: %v", dir, f.name, err)
	}
	return true
}

// verdict expects a plan of a file that W&B runs, and an error for any other.
func (f asked) verdict(t *testing.T) {
	_, _, err := Read(f.source, f.name+".yaml")
	switch runs := f.expected(t, "expected_command", new(any)); {
	case runs && err != nil:
		t.Errorf("W&B runs it: %v", err)
	case !runs && err == nil:
		t.Error("W&B cannot run it, and it is planned")
	case err != nil && !errors.Is(err, sweeps.ErrInvalid):
		t.Errorf("the error is not ErrInvalid: %v", err)
	}
}

// grid compares the points, in order.
func (f asked) grid(t *testing.T) int {
	var want struct {
		Count       int
		Assignments []json.RawMessage
	}
	if !f.expected(t, "expected", &want) {
		return 0
	}
	_, p, err := Read(f.source, f.name+".yaml")
	if err != nil {
		return 0 // that was said
	}
	if p.Size() != int64(want.Count) || p.Size() != int64(len(want.Assignments)) {
		t.Errorf("%d points, want %d", p.Size(), want.Count)
		return 0
	}
	for i, raw := range want.Assignments {
		point, err := p.At(int64(i))
		if err != nil {
			t.Fatalf("point %d: %v", i, err)
		}
		wanted, err := sweeps.ParamsFromJSON(raw)
		if err != nil {
			t.Fatal(err)
		}
		if got, want := string(point.Params.JSON()), string(wanted.JSON()); got != want {
			t.Errorf("point %d is %s, want %s", i, got, want)
			break
		}
	}
	return want.Count
}

// bands compares where hyperband compares trials.
func (f asked) bands(t *testing.T) int {
	var want struct{ Bands []float64 }
	if !f.expected(t, "expected_hyperband", &want) || want.Bands == nil {
		return 0
	}
	rule, ok := f.spec().EarlyTerminate.(search.Hyperband)
	if !ok {
		t.Error("no hyperband")
		return 0
	}
	bands := rule.Bands()
	for i, b := range bands {
		if i >= len(want.Bands) || float64(b) != want.Bands[i] {
			t.Errorf("bands %v, want %v", bands, want.Bands)
			break
		}
	}
	// swath leaves out bands that no trial reaches.
	if len(bands) < len(want.Bands) && want.Bands[len(bands)] < 1e9 {
		t.Errorf("only %d bands of %v", len(bands), want.Bands)
	}
	return 1
}

// spec decodes the file as far as it can be.
func (f asked) spec() *Spec {
	d := &decoder{file: f.name + ".yaml"}
	return d.decodeSpec(f.source, d.parseDocument(f.source))
}

// commands compares command lines, in all of W&B's forms.
func (f asked) commands(t *testing.T) (compared int) {
	var want struct {
		RunConfig map[string]struct{ Value json.RawMessage } `json:"run_config"`
		Argv      []string                                   `json:"argv"`
		Forms     map[string]json.RawMessage
	}
	s := f.spec()
	if !f.expected(t, "expected_command", &want) || s.Program == "" && s.Command == nil {
		return 0
	}
	raw := map[string]json.RawMessage{}
	for k, v := range want.RunConfig {
		raw[k] = v.Value
	}
	b, err := json.Marshal(raw)
	if err != nil {
		t.Fatal(err)
	}
	params, err := sweeps.ParamsFromJSON(b)
	if err != nil {
		t.Fatal(err)
	}
	argv, err := command.Line(s.Task(), params, command.Values{})
	if err != nil {
		t.Error(err)
		return 0
	}
	// W&B passes --rate=${lr} as it is written; swath puts the parameter's value there.
	for i, word := range want.Argv {
		want.Argv[i] = parameterIn.ReplaceAllStringFunc(word, func(m string) string {
			if v, has := params.Get(m[2 : len(m)-1]); has {
				return pyformat.Str(v)
			}
			return m
		})
	}
	// W&B prints 0.000001 in a command as 1e-06; swath leaves words as they are written.
	if !slices.EqualFunc(argv, want.Argv, sameWord) {
		t.Errorf("\n got %q\nwant %q", argv, want.Argv)
	}
	for form, raw := range want.Forms {
		var words []string
		if json.Unmarshal(raw, &words) != nil || strings.HasSuffix(form, "hydra") {
			continue // args_dict; and Hydra itself judges in hydra_test.go, as it refuses some of W&B's
		}
		s := &Spec{Program: "p", Command: []string{"x", "${" + form + "}"}}
		argv, err := command.Line(s.Task(), params, command.Values{})
		if err != nil || !slices.Equal(argv[1:], words) {
			t.Errorf("%s:\n got %q, %v\nwant %q", form, argv, err, words)
		}
		compared++
	}
	return compared + 1
}

var parameterIn = regexp.MustCompile(`\$\{[\w.-]+\}`)

func sameWord(a, b string) bool {
	x, err := strconv.ParseFloat(a, 64)
	y, err2 := strconv.ParseFloat(b, 64)
	return a == b || err == nil && err2 == nil && x == y
}

// quantiles compares the value of each parameter at some quantiles, and with it the type.
func (f asked) quantiles(t *testing.T) (compared int) {
	var want map[string]struct {
		Type string
		Ppf  map[string]json.RawMessage
	}
	if !f.expected(t, "expected_ppf", &want) {
		return 0
	}
	for _, p := range f.spec().Space.params {
		w, ok := want[strings.Join(p.path, "/")]
		if !ok {
			t.Errorf("the engine has no parameter %s", p.name())
			continue
		}
		for at, raw := range w.Ppf {
			x, err := strconv.ParseFloat(at, 64)
			if err != nil || x == 0 {
				continue
			}
			if got := p.quantile(x); !close12(t, got, raw) {
				t.Errorf("%s (%s) at %v: got %v, want %s", p.name(), w.Type, x, got, raw)
			}
			compared++
		}
	}
	return compared
}

// close12 compares numbers to 12 digits, and everything else exactly.
func close12(t *testing.T, got any, want json.RawMessage) bool {
	t.Helper()
	p, err := sweeps.ParamsFromJSON([]byte(`{"x":` + string(want) + `}`))
	if err != nil {
		t.Fatal(err)
	}
	var w float64
	switch v := p["x"].(type) {
	case int64:
		w = float64(v)
	case float64:
		w = v
	default:
		return sweeps.FormatValue(v) == sweeps.FormatValue(got)
	}
	var g float64
	switch v := got.(type) {
	case int64:
		g = float64(v)
	case float64:
		g = v
	default:
		return false
	}
	return g == w || math.Abs(g-w) <= 1e-12*math.Abs(w)
}

func (f asked) checkNoResultIsHidden(t *testing.T) {
	t.Helper()
	secrets := SecretsIn(f.source).WithForms()
	for _, v := range fileValues(new(decoder).parseDocument(f.source)) {
		isResult := v.key == "parameters" || v.key == "metric" || v.key == "name"
		if isResult && (secrets.HideInAnswer(v.node.Value) != v.node.Value || secrets.HideInAnswer(v.name) != v.name) {
			t.Errorf("others do not get %s: %s", v.name, v.node.Value)
		}
	}
}
