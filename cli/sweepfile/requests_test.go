package sweepfile

import (
	"strings"
	"testing"
	"time"

	"swath/sweeps/spec"
)

func TestChecksUseTheRequestOfEachTrial(t *testing.T) {
	withGPUs := func(expression string) *File {
		const head = "command: [torchrun, '--nproc_per_node=${n}', train.py]\nmethod: grid\nparameters: {n: {values: [1, 4]}}\n"
		s, plan, err := spec.Read([]byte(head+"resources: {machines: 2, gpus: {expr: '"+expression+"'}}"), "s.yaml")
		if err != nil {
			t.Fatal(err)
		}
		return &File{Spec: s, Plan: plan, Count: plan.Count(), WorkDir: t.TempDir()}
	}
	hasGPUs := func() bool { return true }
	f := withGPUs("n")
	if m := f.lintProcessCount(hasGPUs); m.FileError != nil {
		t.Errorf("a false warning: %v", m.FileError)
	}
	if m := withGPUs("min(n, 2)").lintProcessCount(hasGPUs); m.FileError == nil || !strings.Contains(m.Message, "gives a trial 2 GPU") {
		t.Errorf("four processes on two GPUs: %v", m.FileError)
	}
	if note := f.MultiNodeNote(nil); !strings.Contains(note, "with gpus (n) on each") {
		t.Errorf("the note is %q", note)
	}
	f.Spec.Resources.Machines = 0
	if budget := f.DescribeCost(time.Hour, 1); !strings.Contains(budget, "5.0 GPU hours") {
		t.Errorf("the budget is %q", budget)
	}
}
