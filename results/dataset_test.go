package results

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/spec"
)

// The columns for programs that draw say of every trial what its record says.
func TestDataIsOfTheRecords(t *testing.T) {
	testutil.Slow(t)
	file, err := spec.Parse([]byte("program: x\nmethod: grid\nmetric: {name: loss, goal: minimize}\nparameters: {lr: {values: [1]}, any: {values: [1]}}\n"), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	r := rand.New(rand.NewPCG(5, 6))
	now := start0.Add(time.Hour)
	var texts, numbers int
	for round := range 200 {
		var trials []*sweeps.Trial
		var batches []*columns.Batch
		var builder columns.Builder
		for i := range 30 {
			trials = append(trials, anyTrial(r, int64(2*i)))
			builder.Add(trials[i])
			if i%7 == 6 || i == 29 {
				b, err := columns.OpenBytes(builder.Batch())
				if err != nil {
					t.Fatal(err)
				}
				batches = append(batches, b)
			}
		}
		data, err := NewDataset(Source{File: file, Batches: batches}, now).Data()
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range data[:len(data)-3] { // the last ones are no values of a record
			for i, trial := range trials {
				row := FromTrial(trial, ObjectivesOf(file), now)
				var want value
				switch c.Kind {
				case OfParam:
					v, has := row.Params.Get(c.Label)
					want = valueOf(v)
					if c.Texts != nil && has && v == nil { // null is a value in every figure
						want = textValue("null")
					}
				case OfMetric, OfBest:
					of := map[string]map[string]float64{OfMetric: row.Metrics, OfBest: row.Best}[c.Kind]
					if v, has := of[c.Label]; has {
						want = floatValue(v)
					}
				case OfLastStep:
					if m := trial.Metrics[c.Label]; m.Count > 0 {
						want = intValue(m.LastStep)
					}
				case OfStart:
					if !trial.Started.IsZero() {
						want = intValue(trial.Started.UnixNano())
					}
				default:
					f, _ := builtinField(c.Name)
					alone, err := TrialsOf(trials[i : i+1]).ByColumn()
					if err != nil {
						t.Fatal(err)
					}
					one := &batchReader{now: now}
					one.setBatch(nil, alone[0])
					want = f.get(one.cursorAt(0))
				}
				got := c.Values[i]
				same := got == want.floatOrNaN() || got != got && want.floatOrNaN() != want.floatOrNaN()
				if c.Texts != nil {
					texts++
					same = want.kind == missing && got != got || want.kind != missing && got == math.Trunc(got) && c.Texts[int(got)] == want.plainText()
				} else {
					numbers++
				}
				if !same {
					t.Fatalf("round %d: trial %d has %s %v of %q, and the record says %q", round, row.Index, c.Name, got, c.Texts, want.plainText())
				}
			}
		}
	}
	if texts == 0 || numbers == 0 {
		t.Errorf("%d texts and %d numbers were compared", texts, numbers)
	}
}

// dataOf returns the columns of some trials of a sweep whose file ends with these lines.
func dataOf(t *testing.T, lines string, rows []Row) []Data {
	t.Helper()
	d := datasetOf(rows)
	if lines != "" {
		file, err := spec.Parse([]byte("program: x\n"+lines), "s.yaml")
		if err != nil {
			t.Fatal(err)
		}
		d = NewDataset(Source{File: file, Batches: d.batches}, start0)
	}
	data, err := d.Data()
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func valuesOf(data []Data, kind string) []float64 {
	return data[slices.IndexFunc(data, func(c Data) bool { return c.Kind == kind })].Values
}

// A page joins the spelling of a column and the literal of a category. The filter must find the trials of that category.
func TestEveryCategoryCanBeFilteredBy(t *testing.T) {
	values := []any{true, false, nil, "null", "a \"b\" \\ é\n", "1", int64(1), -1e-7, 1e21, []any{}, []any{int64(1), nil, []any{"x"}}, []any{map[string]any{"k": 0.5}}}
	names := []string{"a", "batch-size", "weight decay", "größe", "in", "not", "true", "nil", "None", "best", "params.x", "state", "tags", "a.0", "1st", `q"\`, "len"}
	rows := make([]Row, len(values))
	for i, v := range values {
		rows[i] = Row{Index: int64(i), State: sweeps.TrialFinished, Params: sweeps.Params{}, Metrics: map[string]float64{"a": 1, "if": 2, "val/loss": 3}}
		for _, name := range names {
			rows[i].Params[name] = v
		}
	}
	d := datasetOf(rows)
	tested := 0
	for _, c := range dataOf(t, "", rows) {
		if c.Kind == OfMetric {
			if found, _, err := d.MatchingTrials(fmt.Sprint(c.Expr, " == ", c.Values[0])); err != nil || len(found) != len(rows) {
				t.Errorf("%s finds %v: %v", c.Expr, found, err)
			}
		}
		if c.Kind != OfParam {
			continue
		}
		for category, literal := range c.Literals {
			found, _, err := d.MatchingTrials(c.Expr + " == " + literal)
			if want := []int64{int64(slices.Index(c.Values, float64(category)))}; err != nil || !slices.Equal(found, want) {
				t.Errorf("%s == %s finds %v, want %v: %v", c.Expr, literal, found, want, err)
			}
			tested++
		}
	}
	if tested != len(names)*len(values) {
		t.Errorf("%d categories were tested, want %d", tested, len(names)*len(values))
	}
}

func TestKindsAndEligibility(t *testing.T) {
	cases := []struct {
		state      sweeps.TrialState
		class      sweeps.Class
		loss, size float64
		epochs     int64
		kind       trialKind
		isEligible bool
	}{
		{sweeps.TrialFinished, sweeps.ClassOK, 1, 1, 9, kindFinished, true},
		{sweeps.TrialFinished, sweeps.ClassOK, 1, 1, 3, kindShort, true},
		{sweeps.TrialFinished, sweeps.ClassOK, 1, 7, 9, kindFinished, false},
		{sweeps.TrialFinished, sweeps.ClassStopped, 1, 1, 9, kindStopped, true},
		{sweeps.TrialFinished, sweeps.ClassOK, math.NaN(), 1, 9, kindDiverged, false},
		{sweeps.TrialFailed, sweeps.ClassDiverged, 1, 1, 9, kindDiverged, false},
		{sweeps.TrialFinished, sweeps.ClassStopped, math.NaN(), 1, 9, kindDiverged, false},
		{sweeps.TrialFailed, "", 1, 1, 9, kindFailed, false},
		{sweeps.TrialCancelled, "", 1, 1, 9, kindCancelled, false},
		{sweeps.TrialRunning, "", 1, 1, 27, kindRunning, true},
		{sweeps.TrialPending, "", 1, 1, 9, kindPending, true},
	}
	rows := make([]Row, len(cases))
	for i, c := range cases {
		rows[i] = Row{
			Index: int64(i), State: c.state, Class: c.class, Started: start0, Duration: time.Second,
			Params: sweeps.Params{"epochs": c.epochs}, Metrics: map[string]float64{"loss": c.loss, "size": c.size},
		}
	}
	data := dataOf(t, "method: asha\nrun_cap: 9\nbudget: {parameter: epochs}\nmetric: {name: loss, goal: minimize}\n"+
		"metric_constraints: [size <= 5]\nparameters: {lr: {min: 0.1, max: 1.0}, epochs: {min: 1, max: 27}}\n", rows)
	for i, c := range cases {
		kind, isEligible := trialKind(valuesOf(data, OfKind)[i]), valuesOf(data, OfEligible)[i] == 1
		if kind != c.kind || isEligible != c.isEligible {
			t.Errorf("%+v is %s, eligible: %v", c, trialKindNames[kind], isEligible)
		}
	}
}

func TestConfigurationsAreThoseOfTheRanking(t *testing.T) {
	const lines = "method: grid\nmetric: {name: loss, goal: minimize}\n" +
		"parameters: {a: {values: [1, 2]}, b: {values: [1, 2]}, fold: {values: [0, 1]}, seed: {values: [0, 1]}, dataset: {values: [x, y]}}\n"
	file, err := spec.Parse([]byte("program: x\n"+lines), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	r := rand.New(rand.NewPCG(1, 2))
	pick := func(values ...any) any { return values[r.IntN(len(values))] }
	rows := make([]Row, 300)
	for i := range rows {
		rows[i] = Row{Index: int64(i), State: sweeps.TrialFinished, Params: sweeps.Params{
			"a": pick(int64(1), 1.0, "1", 2.0), "b": pick(int64(1), 2.0, true, []any{2.0}), "dataset": pick("x", "y"),
			"fold": pick(int64(0), int64(1)), "seed": pick(int64(0), int64(1)), "group": map[string]any{"c": pick(0.1, 0.2)},
		}}
	}
	hashes := valuesOf(dataOf(t, lines, rows), OfConfiguration)
	for i, a := range rows {
		for k, b := range rows[:i] {
			if (hashes[i] == hashes[k]) != (file.ConfigurationKey(a.Params) == file.ConfigurationKey(b.Params)) {
				t.Fatalf("%v and %v have the numbers %v and %v", a.Params, b.Params, hashes[i], hashes[k])
			}
		}
	}
}
