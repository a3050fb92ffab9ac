package spec

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/sweeps"
)

// Whatever a file is changed to, and whenever, no trial changes its place, none runs twice, and in the end
// each point of the last version has run.
func TestEditedGrids(t *testing.T) {
	testutil.E2E(t)
	r := rand.New(rand.NewPCG(1, 2))
	file := func() string {
		values := func() string {
			var list []string
			for v := range 5 {
				if r.IntN(2) == 0 {
					list = append(list, fmt.Sprint(v))
				}
			}
			return "[" + strings.Join(append(list, "9"), ", ") + "]"
		}
		text := fmt.Sprintf("method: grid\nprogram: t.py\nrepeat: 2\nparameters:\n  a: {values: %s}\n  b: {min: 1, max: %d}\n", values(), 2+r.IntN(3))
		if r.IntN(2) == 0 {
			text += fmt.Sprintf("  c: {values: %s}\n", values())
		}
		if r.IntN(3) == 0 {
			text += "constraints: [a + b != 4]\n"
		}
		if r.IntN(3) == 0 {
			text += "include: [{a: 7}]\n"
		}
		return text
	}
	for range 200 {
		plan := mustRead(t, file())
		told := map[int64]string{}
		ran := map[sweeps.TrialID]bool{}
		at := int64(0)
		for version := range 4 {
			if version > 0 {
				next := mustRead(t, file())
				next.ContinueAfterVersion(plan, sweeps.Version{Next: at, StartedTrials: int64(len(ran)), IncludeRunsFirst: true})
				plan = next
			}
			until := r.IntN(60)
			if version == 3 {
				until = 1 << 30
			}
			count := plan.Count()
			for at = plan.NextCandidateIndex(at); at < plan.Size() && until > 0; at = plan.NextCandidateIndex(at + 1) {
				p, err := plan.At(at)
				if err != nil {
					continue
				}
				until--
				if ran[p.ID] {
					t.Fatalf("version %d: trial %d with %s runs twice", version+1, at, p.Params.JSON())
				}
				ran[p.ID], told[at] = true, string(p.Params.JSON())
			}
			if at >= plan.Size() && int64(len(ran)) != count.Trials {
				t.Errorf("version %d: %d trials of %d", version+1, len(ran), count.Trials)
			}
		}
		for i, want := range told {
			if p, err := plan.At(i); err != nil || p.Index != i || string(p.Params.JSON()) != want {
				t.Fatalf("trial %d is %+v, %v; it was %s", i, p, err, want)
			}
		}
		last := mustRead(t, string(plan.spec.source))
		for i := range last.Size() {
			if p, err := last.At(i); err == nil && !ran[p.ID] {
				t.Fatalf("%s never ran", p.Params.JSON())
			}
		}
	}
}

// Released versions gave points new indices after an edit that only changed the order of the parameters. Homes have such
// sweeps, so the indices of their trials stay.
func TestReorderedVersionKeepsIndices(t *testing.T) {
	const file = "method: grid\nprogram: t.py\nparameters:\n  a: {values: [1, 2]}\n  b: {values: [1, 2]}\n"
	plan := mustRead(t, "method: grid\nprogram: t.py\nparameters:\n  b: {values: [1, 2]}\n  a: {values: [1, 2]}\n")
	plan.ContinueAfterVersion(mustRead(t, file), sweeps.Version{Next: 1, StartedTrials: 1})
	var got []string
	for i := plan.NextCandidateIndex(0); i < plan.Size(); i = plan.NextCandidateIndex(i + 1) {
		p, err := plan.At(i)
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, fmt.Sprint(i, string(p.Params.JSON())))
	}
	if want := `0{"a":1,"b":1} 2{"a":1,"b":2} 3{"a":2,"b":1} 4{"a":2,"b":2}`; strings.Join(got, " ") != want {
		t.Errorf("the trials are %s, want %s", strings.Join(got, " "), want)
	}
}

// Trials of a file without repeat ran with the program's own seed. No repetition has it again, and there are as many as the file says.
func TestRepetitionsHaveOtherSeedsThanTheProgram(t *testing.T) {
	file := func(repeat string) []byte {
		return []byte("method: grid\nprogram: t.py\n" + repeat + "parameters: {a: {values: [1, 2]}}\n")
	}
	for own, want := range map[string]string{
		"":   "- - 1 2 1 2 3 4 3 4",
		"1":  "- - 0 2 0 2 3 4 3 4",
		"4":  "- - 1 2 1 2 0 3 0 3",
		"99": "- - 1 2 1 2 3 4 3 4",
	} {
		sw := &sweeps.Sweep{Source: file(""), Code: sweeps.Code{Seed: own}}
		var seeds []string
		for _, next := range []string{"repeat: 3\n", "repeat: 5\n", ""} {
			_, plan, err := ReadSweep(sw)
			if err != nil {
				t.Fatal(err)
			}
			for sw.Next = plan.NextCandidateIndex(sw.Next); sw.Next < plan.Size(); sw.Next = plan.NextCandidateIndex(sw.Next + 1) {
				p, err := plan.At(sw.Next)
				if err != nil {
					continue
				}
				sw.DispatchedTrials++
				seed := "-"
				if v, has := p.Params["seed"]; has {
					seed = fmt.Sprint(v)
				}
				seeds = append(seeds, seed)
			}
			sw.AddFileVersion(file(next), "", time.Time{})
		}
		if got := strings.Join(seeds, " "); got != want {
			t.Errorf("with the program's own seed %q the seeds are %s, want %s", own, got, want)
		}
	}
}

func TestEditedDraws(t *testing.T) {
	const file = "method: random\nprogram: t.py\nrun_cap: 10\nparameters: {a: {min: 0.0, max: 1.0}}\n"
	first := mustRead(t, file)
	second := mustRead(t, strings.NewReplacer("1.0", "9.0", "10", "20").Replace(file))
	second.ContinueAfterVersion(first, sweeps.Version{Next: 5, StartedTrials: 5})
	if second.Size() != 20 || second.Count().Trials != 20 {
		t.Errorf("%d indices, %+v", second.Size(), second.Count())
	}
	wide := false
	for i := range int64(20) {
		p, err := second.At(i)
		if err != nil {
			t.Fatal(err)
		}
		if was, err := first.At(min(i, 4)); i < 5 && (err != nil || was.ID != p.ID) {
			t.Errorf("trial %d is another: %v", i, err)
		}
		wide = wide || i >= 5 && p.Params["a"].(float64) > 1
	}
	if !wide {
		t.Error("no draw is of the wider range")
	}
	third := mustRead(t, strings.Replace(file, "10", "3", 1))
	if third.ContinueAfterVersion(second, sweeps.Version{Next: 7, StartedTrials: 7}); third.Size() != 7 {
		t.Errorf("a lower run cap leaves %d indices", third.Size())
	}
}
