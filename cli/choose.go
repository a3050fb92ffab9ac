package cli

import (
	"bytes"
	"context"
	"fmt"
	"os"

	"golang.org/x/term"

	"swath/cli/home"
	"swath/internal/fileio"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// chooseReading lets the user press the number of the reading that is the objective, if there is a terminal. The recorded output is then read
// again, and the sweep file gets the entry.
func (a *app) chooseReading(ctx context.Context, cl *home.Client, id sweeps.SweepID, f *sweepFile) error {
	st, err := cl.Sweep(ctx, string(id))
	if _, seen := terminalWidth(a.stderr); err != nil || len(st.MayBe) == 0 || !seen || !a.canAsk() {
		return err
	}
	a.note("To choose now, press 1 to %d. Any other key leaves it open", len(st.MayBe))
	in := int(a.stdin.(*os.File).Fd())
	before, err := term.MakeRaw(in)
	if err != nil {
		return fmt.Errorf("read a key: %w", err)
	}
	pressed := make(chan int, 1)
	go func() {
		key := []byte{0}
		_, _ = a.stdin.Read(key) // without a key, nothing is chosen
		pressed <- int(key[0]) - '1'
	}()
	choice := -1
	select {
	case choice = <-pressed:
	case <-ctx.Done(): // the process ends, and the read with it
	}
	_ = term.Restore(in, before) // nothing else can be done
	if choice < 0 || choice >= len(st.MayBe) || st.MayBe[choice].Read == "" {
		return nil
	}
	return a.record(ctx, cl, st, st.MayBe[choice], f)
}

// record makes a reading the objective of a sweep, and writes it into the sweep file. A file that was changed, or that has metrics, stays.
func (a *app) record(ctx context.Context, cl *home.Client, st *sweeps.SweepStatus, choice sweeps.Reading, f *sweepFile) error {
	objective := f.spec.Objective.Name
	if _, err := cl.Reread(ctx, string(st.ID), []sweeps.MetricRule{choice.Rule(objective)}, true); err != nil {
		return err
	}
	entry := choice.Entry(objective)
	more := fmt.Appendf(bytes.TrimRight(bytes.Clone(f.source), "\n"), "\n%s\n", entry)
	var err error
	if _, unread := spec.Parse(more, f.path); unread == nil && len(f.spec.Metrics) == 0 && f.isUnchanged() {
		err = fileio.Replace(f.path, more)
		a.note("%s has the line: %s", f.describe(), entry)
	} else {
		a.note("add to the sweep file: %s", entry)
	}
	best := bestTrialOf(ctx, cl, st.ID, f.spec)
	fmt.Fprintf(a.stdout, "best trial: %s:%s\n", &best, best.parameters())
	return err
}
