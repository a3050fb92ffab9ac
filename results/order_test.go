package results

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/internal/testutil"
	"swath/sweeps"
	"swath/sweeps/columns"
)

func TestOrder(t *testing.T) {
	for spec, want := range map[string][]int64{
		``:                        {0, 1, 2, 3, 4},
		`lr`:                      {2, 0, 1, 3, 4},
		`-lr`:                     {4, 3, 1, 0, 2},
		`test_accuracy`:           {0, 1, 4, 2, 3}, // NaN after the numbers, missing last
		`-test_accuracy`:          {1, 0, 4, 2, 3},
		`-best.test_accuracy`:     {1, 0, 4, 2, 3},
		`patch_size,-lr`:          {3, 0, 4, 1, 2},
		`-patch_size, lr`:         {2, 1, 4, 0, 3},
		`optimizer.name`:          {0, 3, 4, 2, 1},
		`state,-index`:            {4, 2, 1, 0, 3},
		`val/loss`:                {1, 0, 2, 3, 4},
		`-metrics["val/loss"]`:    {0, 1, 2, 3, 4},
		`params['pretrained']`:    {1, 0, 4, 2, 3},
		`-duration_s`:             {4, 1, 0, 3, 2},
		`layers`:                  {0, 1, 2, 3, 4},
		`best_step.test_accuracy`: {4, 0, 1, 2, 3},
		`-error`:                  {4, 2, 0, 1, 3},
		`1 / lr`:                  {4, 3, 1, 0, 2},
		`-(lr * 2 + 1), index`:    {4, 3, 1, 0, 2},
		`-test_accuracy * 100`:    {1, 0, 4, 2, 3},
		`ended`:                   {2, 0, 1, 4, 3},
	} {
		o, err := ParseOrder(spec, sampleFields())
		if err != nil {
			t.Error(err)
			continue
		}
		rows, err := find(sampleRows(), query{order: o})
		if err != nil {
			t.Error(err)
		}
		if diff := cmp.Diff(want, indices(rows)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", spec, diff)
		}
	}
	_, err := ParseOrder("lr,-test_acuracy", sampleFields())
	wantInvalid(t, err, `sort key "-test_acuracy": unknown name "test_acuracy"; did you mean test_accuracy? (known: `+allNames+`)`)
	_, err = ParseOrder("-lr + 1", sampleFields())
	wantInvalid(t, err, "sort key \"-lr + 1\" is ambiguous\nhint: write -(lr + 1) for descending order, or (-lr + 1) for ascending order")
}

func TestSplitNames(t *testing.T) {
	got := SplitNames(` a, params["b,c"] ,,metrics['d,e'],f"g,h`)
	want := []string{"a", `params["b,c"]`, `metrics['d,e']`, `f"g`, "h"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// randomRows has many ties, missing values, NaN and mixed types.
func randomRows(rng *rand.Rand, n int) []Row {
	rows := make([]Row, n)
	for i := range rows {
		rows[i] = Row{Index: int64(i), Worker: fmt.Sprint("w", rng.IntN(3)), Params: sweeps.Params{}, Metrics: map[string]float64{}}
		switch rng.IntN(6) {
		case 0:
		case 1:
			rows[i].Params["x"] = "text"
		case 2:
			rows[i].Params["x"] = rng.IntN(2) == 0
		case 3:
			rows[i].Params["x"] = rng.Float64()
		case 4:
			rows[i].Params["x"] = []any{int64(rng.IntN(2))}
		default:
			rows[i].Params["x"] = int64(rng.IntN(4))
		}
		switch rng.IntN(5) {
		case 0:
		case 1:
			rows[i].Metrics["m"] = math.NaN()
		default:
			rows[i].Metrics["m"] = float64(rng.IntN(5))
		}
	}
	return rows
}

func TestTopEqualsSortAndLimit(t *testing.T) {
	testutil.Slow(t)
	var fields Fields
	fields.AddParam("x")
	fields.AddMetric("m")
	for seed := range uint64(300) {
		rng := rand.New(rand.NewPCG(seed, 1))
		rows := randomRows(rng, rng.IntN(60))
		spec := []string{"m", "-m", "x", "-x", "-m,x", "worker,-x,m", ""}[rng.IntN(7)]
		order, err := ParseOrder(spec, fields)
		if err != nil {
			t.Fatal(err)
		}
		limit := 1 + rng.IntN(70)
		all, err := find(rows, query{order: order})
		if err != nil {
			t.Fatal(err)
		}
		top, err := find(rows, query{order: order, limit: limit})
		if err != nil {
			t.Fatal(err)
		}
		if want := indices(all[:min(limit, len(all))]); !slices.Equal(indices(top), want) {
			t.Fatalf("seed %d, sort %q, limit %d: rows %v, want %v", seed, spec, limit, indices(top), want)
		}
		// Each row is compared alone with the next one: all sorts have the same order.
		for i := 1; i < len(all); i++ {
			if a, b := rankedOf(order, all[i-1]), rankedOf(order, all[i]); order.compare(a, b) >= 0 {
				t.Fatalf("seed %d, sort %q: row %d stands before row %d", seed, spec, all[i-1].Index, all[i].Index)
			}
		}
	}
}

func rankedOf(o Order, r Row) sortEntry {
	c := &batchReader{}
	c.setBatch(nil, datasetOf([]Row{r}).batches[0])
	return o.entryOf(c.cursorAt(0), columns.Place{Row: uint32(r.Index)}, nil)
}

func TestQuery(t *testing.T) {
	fields := sampleFields()
	where, err := Compile(`patch_size <= 8`, fields)
	if err != nil {
		t.Fatal(err)
	}
	order, err := ParseOrder("-test_accuracy", fields)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		q    query
		want []int64
	}{
		{query{}, []int64{0, 1, 2, 3, 4}},
		{query{where: where}, []int64{0, 1, 3, 4}},
		{query{where: where, order: order}, []int64{1, 0, 4, 3}},
		{query{where: where, order: order, limit: 2}, []int64{1, 0}},
		{query{where: where, limit: 3}, []int64{0, 1, 3}},
		{query{order: ObjectiveOrder(accuracy), limit: 9}, []int64{1, 0, 4, 2, 3}},
		{query{order: ObjectiveOrder(sweeps.Objective{}), limit: 1}, []int64{0}},
	} {
		got, err := find(sampleRows(), c.q)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(c.want, indices(got)); diff != "" {
			t.Errorf("%+v: %s", c.q, diff)
		}
	}
}
