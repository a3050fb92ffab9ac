package boltstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"go.etcd.io/bbolt"

	"swath/coordinator"
	"swath/coordinator/dispatch"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// checkMigration opens an old home for writing. A reader must have seen the same sweeps, and neither it nor a migration that ends before its
// commit may change the file.
func checkMigration(t *testing.T, dir string) *Stores {
	t.Helper()
	path := filepath.Join(dir, stateLayout.name)
	before, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	reader := openHome(t, dir, Options{ReadOnly: true})
	read, err := reader.State.Sweeps()
	if err := errors.Join(err, reader.Close()); err != nil {
		t.Fatal(err)
	}

	interrupted := stateLayout
	interrupted.schema++
	interrupted.upgrades = maps.Clone(stateLayout.upgrades)
	interrupted.upgrades[stateLayout.schema] = func(*boltFile, *bbolt.Tx) error { return errors.New("killed") }
	_, err = openFile(dir, interrupted, quick)
	told(t, err, sweeps.ErrStorage, "killed")
	if after, err := os.ReadFile(path); err != nil || !bytes.Equal(before, after) {
		t.Errorf("the file has changed before its migration, error %v", err)
	}

	writer := openHome(t, dir, quick)
	migrated, err := writer.State.Sweeps()
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(read, migrated, cmpopts.EquateEmpty(), cmpopts.EquateNaNs(), cmpopts.IgnoreFields(sweeps.Recovery{}, "Since", "ResumedAt")); diff != "" {
		t.Errorf("the sweeps differ (-read +migrated):\n%s", diff)
	}
	return writer
}

// migrateRecord returns what becomes of a sweep of schema 6 with this file and these fields of its record.
func migrateRecord(t *testing.T, source, fields string) *sweeps.Sweep {
	t.Helper()
	dir := t.TempDir()
	s := openHome(t, dir, quick)
	err := s.State.Commit(dispatch.Changes{Sweeps: []*sweeps.Sweep{{ID: "s", Name: "s", State: sweeps.SweepRunning, Source: []byte(source)}}})
	record := `{"id": "s", "name": "s", "state": "running", "dispatched": 1, ` + fields + `}`
	err = errors.Join(err, s.stateFile().update(func(tx *bbolt.Tx) error {
		return tx.Bucket(sweepsBucket).Put(binary.BigEndian.AppendUint32(nil, 1), []byte(record))
	}))
	if err := errors.Join(err, s.Close()); err != nil {
		t.Fatal(err)
	}
	setSchema(t, filepath.Join(dir, stateLayout.name), 6)
	sw, err := checkMigration(t, dir).State.Sweep("s")
	if err != nil {
		t.Fatal(err)
	}
	return sw
}

const scriptGrid = "program: t.py\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {values: [1, 2, 3]}}\n"

func TestMigrationTurnsFeaturesIntoData(t *testing.T) {
	old := migrateRecord(t, scriptGrid, `"code": {"config": "exact-only"}`)
	if !old.ExactComparisons || old.HadSoftLimit || old.Reading != sweeps.ReadingOutdated {
		t.Errorf("a sweep without features is %+v", old)
	}
	if old.Code.Config != sweeps.ConfigExact || old.Recovery.Since.IsZero() {
		t.Errorf("its config rule is %q, and it retries the crashes since %v", old.Code.Config, old.Recovery.Since)
	}

	source := scriptGrid + "time_limit: {soft: 1h}\n"
	recent := migrateRecord(t, source, `"features": ["rounded-constraints", "time_limit.soft", "final-values"], "recovery": {"since": "2027-01-01T00:00:00Z"}`)
	if recent.ExactComparisons || !recent.HadSoftLimit || recent.Reading != sweeps.ReadingCurrent {
		t.Errorf("a sweep with features is %+v", recent)
	}
	if string(recent.Source) != source || recent.Recovery.Since.Day() != 1 {
		t.Errorf("it retries the crashes since %v, and has the file\n%s", recent.Recovery.Since, recent.Source)
	}

	if sw := migrateRecord(t, strings.Replace(scriptGrid, "metric: {name: loss}\n", "", 1), `"features": []`); sw.Reading != sweeps.ReadingCurrent {
		t.Errorf("a sweep without metrics has the reading %q", sw.Reading)
	}
	builtIn := migrateRecord(t, strings.Replace(scriptGrid, "program: t.py", "trainer: vit", 1), `"features": []`)
	if builtIn.Reading != sweeps.ReadingCurrent {
		t.Errorf("a built-in trainer has the reading %q", builtIn.Reading)
	}
}

func TestMigrationKeepsListsAndIgnoredUnits(t *testing.T) {
	source := strings.Replace(scriptGrid, "values: [1, 2, 3]", "min: 1, max: 10, step: 3.1623, distribution: log_uniform_values", 1) +
		"metric_constraints:\n- duration_s <= 1h\n- size < 5\n- &a 'system.memory.max < 1h'\n"
	file, plan, err := spec.ReadSweep(migrateRecord(t, source, `"features": ["metric_constraints"]`))
	if err != nil {
		t.Fatal(err)
	}
	if plan.Size() != 2 || file.MetricConstraints.String() != "size < 5" || len(file.SubmitErrors) > 0 {
		t.Errorf("the sweep has %d trials, the constraints %v and the errors %v", plan.Size(), file.MetricConstraints, file.SubmitErrors)
	}
}

func TestMigrationKeepsAnIgnoredKeyDisabled(t *testing.T) {
	sw := migrateRecord(t, scriptGrid+"baseline: {x: 9}\n", `"features": ["final-values"]`)
	if _, plan, err := spec.ReadSweep(sw); err != nil || plan.Size() != 3 {
		t.Errorf("error %v, or not three trials in\n%s", err, sw.Source)
	}
}

func TestMigrationMarksUTF16(t *testing.T) {
	letters := strings.Split(scriptGrid, "")
	little, big := strings.Join(letters, "\x00")+"\x00", "\x00"+strings.Join(letters, "\x00")
	for _, source := range []string{little, big, "\xff\xfe" + little + "\n"} {
		if _, plan, err := spec.ReadSweep(migrateRecord(t, source, `"features": []`)); err != nil || plan.Size() != 3 {
			t.Errorf("%.8q: error %v, or not three trials", source, err)
		}
	}
}

func TestMigrationTurnsTheHintIntoWarnings(t *testing.T) {
	sw := migrateRecord(t, scriptGrid, `"note": "[unread] trial 4: it ignores lr; hint: add it; warning: no loss",
		"warnings": [{"kind": "moved", "trial": 2, "problem": "resumed elsewhere", "fix": "do not"}]`)
	want := []string{"trial 4: it ignores lr; hint: add it", "trial 4: no loss", "trial 2 resumed elsewhere; hint: do not"}
	if got := sw.Warnings.Notes(); !slices.Equal(got, want) || sw.Warnings[0].Kind != sweeps.WarnUnread {
		t.Errorf("got %+v", sw.Warnings)
	}
}

func TestMigrationCountsUnstartedTrials(t *testing.T) {
	sw := &sweeps.Sweep{Counts: sweeps.Counts{Retrying: 2, Finished: 5}}
	recountPendingTrials(sw, []*sweeps.Trial{{State: sweeps.TrialPending}, {State: sweeps.TrialPending, Attempt: 1}})
	if want := (sweeps.Counts{Retrying: 1, Unstarted: 1, Finished: 5}); sw.Counts != want {
		t.Errorf("got %+v, want %+v", sw.Counts, want)
	}
}

func TestMigrationTakesFactsFromTheAuditLogAndFromWarnings(t *testing.T) {
	second := func(n int64) time.Time { return time.Unix(n, 0) }
	want := sweeps.CommandHistory{
		VersionRequests: sweeps.CommandTimes{second(1), second(6)},
		Reruns:          sweeps.CommandTimes{second(1), second(2)},
		Discards:        []sweeps.DiscardCommand{{At: second(3), Trials: []int64{3, 15}}},
	}
	for _, schema := range []uint32{6, 7} {
		dir := t.TempDir()
		s := openHome(t, dir, quick)
		lost := sweeps.Warning{Kind: sweeps.WarnReplacedModel, Problem: "a model from before the sweep is lost: m.pt was replaced"}
		err := s.State.Commit(dispatch.Changes{
			Sweeps: []*sweeps.Sweep{{ID: "s", Name: "s", State: sweeps.SweepFinished, Source: []byte(scriptGrid), Warnings: sweeps.Warnings{lost}}},
			Audit: []sweeps.AuditEntry{
				{At: second(1), Sweep: "s", By: "anna", Command: "rerun"},
				{At: second(2), Sweep: "s", By: "swath", Command: "rerun"},
				{At: second(3), Sweep: "s", By: "anna", Command: "discard", Detail: "trials 3 15 2…"},
				{At: second(4), Sweep: "s", By: "anna", Command: "discard --undo", Detail: "trials 3"},
				{At: second(5), Sweep: "other", By: "anna", Command: "resume"},
				{At: second(6), Sweep: "s", By: "anna", Command: "edit"},
			},
		})
		if err := errors.Join(err, s.Close()); err != nil {
			t.Fatal(err)
		}
		setSchema(t, filepath.Join(dir, stateLayout.name), schema)
		state := checkMigration(t, dir).State
		if err := state.Commit(dispatch.Changes{Audit: make([]sweeps.AuditEntry, coordinator.MaxAuditEntries)}); err != nil {
			t.Fatal(err)
		}
		sw, err := state.Sweep("s")
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, sw.Commands); diff != "" {
			t.Errorf("schema %d (-want +got):\n%s", schema, diff)
		}
		if !slices.Equal(sw.Warnings[0].Paths, []string{"m.pt"}) || sw.ExactSteps != (schema == 6) {
			t.Errorf("schema %d: the sweep is %+v", schema, sw)
		}
	}
}
