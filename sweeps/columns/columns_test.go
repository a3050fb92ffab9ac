package columns

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"swath/sweeps"
)

// batchOf makes a batch of trials with the parameters, each with a metric whose values are the place
// and half of it.
func batchOf(t testing.TB, list ...sweeps.Params) *Batch {
	t.Helper()
	var b Builder
	for i, p := range list {
		s := sweeps.Summary{}.Add(sweeps.Point{Step: 1, Value: float64(i)}).Add(sweeps.Point{Step: 2, Value: float64(i) / 2})
		b.Add(&sweeps.Trial{TrialKey: sweeps.TrialKey{Index: int64(i)}, ID: sweeps.TrialID(fmt.Sprintf("t%d", i)), State: sweeps.TrialFinished, Params: p, Metrics: map[string]sweeps.Summary{"loss": s}})
	}
	batch, err := OpenBytes(b.Batch())
	if err != nil {
		t.Fatal(err)
	}
	return batch
}

func TestHeadsTellOfValues(t *testing.T) {
	b := batchOf(t, sweeps.Params{"lr": 0.1, "net": map[string]any{"depth": int64(2)}}, sweeps.Params{"lr": 0.1, "x": nil}, sweeps.Params{"lr": 0.2, "x": "a"})
	var names []string
	for _, h := range b.Heads() {
		if h.Space == Param {
			names = append(names, fmt.Sprintf("%s %q %d %d %s", h.Name, h.Path, h.Present, h.Distinct, h.First))
		}
	}
	want := []string{`lr [] 3 2 0.1`, `net.depth ["net" "depth"] 1 1 2`, `x [] 2 2 null`}
	if !slices.Equal(names, want) {
		t.Errorf("the parameters are\n%q, want\n%q", names, want)
	}
	if h, _ := b.Head(Key{Min, "loss"}); !h.AsLast {
		t.Error("the least loss is the last of every trial, and its head does not say so")
	}
	if h, _ := b.Head(Key{Max, "loss"}); h.AsLast {
		t.Error("the greatest loss is not the last of every trial, but its head says so")
	}
}

// Metrics come in the order in which trials name them.
func TestMetricsInOrder(t *testing.T) {
	var b Builder
	for i, name := range []string{"loss", "accuracy", "loss"} {
		s := sweeps.Summary{}.Add(sweeps.Point{Value: float64(i)})
		b.Add(&sweeps.Trial{TrialKey: sweeps.TrialKey{Index: int64(i)}, Metrics: map[string]sweeps.Summary{name: s}})
	}
	batch, err := OpenBytes(b.Batch())
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, h := range batch.Heads() {
		if h.Space == Last {
			names = append(names, h.Name)
		}
	}
	if !slices.Equal(names, []string{"loss", "accuracy"}) {
		t.Errorf("the metrics are %q", names)
	}
}

func TestFloatsOfAnyColumn(t *testing.T) {
	b := batchOf(t, sweeps.Params{"x": int64(3)}, sweeps.Params{"x": "three"}, sweeps.Params{}, sweeps.Params{"x": 0.5})
	for _, c := range []struct {
		key  Key
		want []float64
	}{
		{Key{Param, "x"}, []float64{3, math.NaN(), math.NaN(), 0.5}},
		{Key{Last, "loss"}, []float64{0, 0.5, 1, 1.5}},
		{Key{MaxStep, "loss"}, []float64{1, 1, 1, 1}},
	} {
		column, err := b.Column(c.key, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := column.Floats(nil); fmt.Sprint(got) != fmt.Sprint(c.want) {
			t.Errorf("%v has %v, want %v", c.key, got, c.want)
		}
	}
	if c, err := b.Column(Key{Last, "accuracy"}, nil); c != nil || err != nil {
		t.Errorf("a metric that no trial has is %v, %v", c, err)
	}
}

// Numbers that are all different are written without a dictionary, and come back as they were.
func TestManyNumbers(t *testing.T) {
	var list []sweeps.Params
	for i := range 1000 {
		p := sweeps.Params{"float": float64(i) / 7, "int": int64(i) * 1e15, "mixed": int64(i)}
		if i%5 == 0 {
			p["mixed"] = float64(i) / 3
			delete(p, "float")
		}
		list = append(list, p)
	}
	b := batchOf(t, list...)
	for _, name := range []string{"float", "int", "mixed"} {
		c, err := b.Column(Key{Param, name}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if c.HasDictionary() != (name == "mixed") {
			t.Errorf("%s has a dictionary: %t", name, c.HasDictionary())
		}
		for i := range list {
			if got := c.Value(i); got != list[i][name] {
				t.Fatalf("%s of trial %d is %v, want %v", name, i, got, list[i][name])
			}
		}
	}
}

// A parameter that had a number of its own in each trial, until something else came, has every value as
// it was.
func TestNumbersUntilSomethingElseComes(t *testing.T) {
	for _, other := range []any{"auto", int64(3), 0.5, nil, []any{int64(1)}} {
		var list []sweeps.Params
		for i := range 3 * manyTokens {
			p := sweeps.Params{"float": float64(i) + 0.25, "int": int64(i) * 3}
			switch {
			case i%7 == 3:
				p = sweeps.Params{}
			case i == 2*manyTokens:
				p = sweeps.Params{"float": other, "int": other}
			}
			list = append(list, p)
		}
		b := batchOf(t, list...)
		for _, name := range []string{"float", "int"} {
			c, err := b.Column(Key{Param, name}, nil)
			if err != nil {
				t.Fatal(err)
			}
			for i := range list {
				if got := c.Value(i); fmt.Sprintf("%T %v", got, got) != fmt.Sprintf("%T %v", list[i][name], list[i][name]) {
					t.Fatalf("after %v came, %s of trial %d is %v, want %v", other, name, i, got, list[i][name])
				}
			}
			if h, _ := b.Head(c.Key); h.First != map[string]string{"float": "0.25", "int": "0"}[name] {
				t.Errorf("the first %s is %s", name, h.First)
			}
		}
	}
}

// Bytes that are no batch, or a damaged one, give errors or wrong values, but no panic.
func FuzzOpen(f *testing.F) {
	whole, err := batchOf(f, sweeps.Params{"x": int64(3), "y": 0.5}, sweeps.Params{"x": "three"}).Bytes()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(whole)
	f.Add(whole[:len(whole)-5])
	for i := 5; i < len(whole); i += 7 {
		damaged := slices.Clone(whole)
		damaged[i] ^= 0xff
		f.Add(damaged)
	}
	f.Fuzz(func(_ *testing.T, p []byte) {
		b, err := OpenBytes(p)
		if err != nil || b.Rows() > 1000 {
			return
		}
		for _, h := range b.Heads() {
			c, err := b.Column(h.Key, nil)
			if err != nil || c == nil {
				continue
			}
			for i := range b.Rows() {
				c.Value(i)
				c.Has(i)
			}
			c.Floats(nil)
		}
	})
}

// The columns that are chosen of a batch have the values that they had.
func TestSelectColumns(t *testing.T) {
	b := batchOf(t, sweeps.Params{"lr": 0.1, "optimizer": "adam"}, sweeps.Params{"lr": 0.2}, sweeps.Params{"lr": 0.25, "optimizer": "sgd"})
	for _, keys := range [][]Key{
		{{Param, "lr"}, {Param, "optimizer"}, {Field, State}, {Field, Trial}},
		{{Last, "loss"}, {Min, "loss"}, {Max, "loss"}, {MinStep, "loss"}, {LastStep, "loss"}},
		{{Min, "loss"}, {MinStep, "loss"}}, // they are written as the last values
		{},
	} {
		encoded, err := b.SelectColumns(func(k Key) bool { return slices.Contains(keys, k) })
		if err != nil {
			t.Fatal(err)
		}
		chosen, err := OpenBytes(encoded)
		if err != nil {
			t.Fatal(err)
		}
		if first, last := chosen.Range(); len(chosen.Heads()) != len(keys) || chosen.Rows() != 3 || first != 0 || last != 2 {
			t.Errorf("%v: %d columns of %d trials from %d to %d", keys, len(chosen.Heads()), chosen.Rows(), first, last)
		}
		for _, k := range keys {
			want, err := b.Column(k, nil)
			if err != nil {
				t.Fatal(err)
			}
			got, err := chosen.Column(k, nil)
			if err != nil {
				t.Fatal(err)
			}
			for i := range 3 {
				if got.Value(i) != want.Value(i) {
					t.Errorf("%v of trial %d is %v, want %v", k, i, got.Value(i), want.Value(i))
				}
			}
		}
	}
}

// Parameters that are read from their JSON are those that were written, whatever their neighbours are.
func TestSetParamsJSON(t *testing.T) {
	values := []any{
		int64(1), int64(12), int64(-1), 1.5, 0.1, 1e-9, 1e22, 0.0, true, false, nil, "", "a", "a,b", "a}", `a"`, `a\`, `",`, "1", "longer than a word",
		[]any{}, []any{int64(1)}, []any{int64(1), "x}"}, map[string]any{}, map[string]any{"in": int64(1)},
	}
	r := rand.New(rand.NewPCG(1, 2))
	for _, usual := range []func(i int) any{
		func(i int) any { return int64(i % 5) },
		func(int) any { return r.Float64() },
		func(int) any { return []string{"adam", "sgd", "a,b", "rather long"}[r.IntN(4)] },
	} {
		var read, added Builder
		for i := range 3000 {
			p := sweeps.Params{"a": usual(i), "b": usual(i), "c": usual(i)}
			if r.IntN(100) == 0 && i > 1000 {
				p[[]string{"a", "b", "c", "d"}[r.IntN(4)]] = values[r.IntN(len(values))]
			}
			for _, b := range []*Builder{&read, &added} {
				b.BeginRow(int64(i), []byte("id"))
				b.SetFields(nil, nil, nil, nil, nil, nil, 1, time.Time{}, time.Time{})
			}
			added.SetParams(p)
			if err := read.SetParamsJSON(p.JSON()); err != nil {
				t.Fatal(err)
			}
		}
		if !bytes.Equal(read.Batch(), added.Batch()) {
			t.Errorf("parameters such as %v differ once they are read", usual(0))
		}
	}
}
