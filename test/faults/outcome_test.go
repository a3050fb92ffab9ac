//go:build linux && system

package faults_test

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"swath/test/harness"
)

// trial is a row of `swath results`.
type trial struct {
	Index, Attempts     int
	State, Class, Error string
	Params              map[string]int
	Metrics             map[string]float64
}

func (t trial) ended() bool {
	return t.State == "finished" || t.State == "failed" || t.State == "cancelled"
}

// hasResult reports whether the trial has finished, even if its result was discarded afterward.
func (t trial) hasResult() bool { return t.ended() && (t.Class == "ok" || t.Class == "stopped") }

// jsonTrial is a line of results. JSON has NaN as a string.
type jsonTrial struct {
	Index   int
	State   string
	Params  map[string]int
	Metrics map[string]any
}

type status struct {
	State                       string
	Finished, Failed, Cancelled int
}

func parseLines[T any](c *cluster, text string) (list []T) {
	for line := range strings.Lines(text) {
		var v T
		if err := json.Unmarshal([]byte(line), &v); err != nil {
			c.t.Fatalf("%v in %q", err, line)
		}
		list = append(list, v)
	}
	return list
}

// table runs a query with CSV output, and returns its rows by column name.
func (r *run) table(line string) (rows []map[string]string) {
	records, err := csv.NewReader(strings.NewReader(r.query(line + " --format csv"))).ReadAll()
	r.check(err)
	for i := 1; i < len(records); i++ {
		row := map[string]string{}
		for j, name := range records[0] {
			row[name] = records[i][j]
		}
		rows = append(rows, row)
	}
	return rows
}

func (r *run) number(text string) float64 {
	v, err := strconv.ParseFloat(text, 64)
	r.check(err)
	return v
}

// trials returns the sweep's trials by index, without their hyperparameters. One query gives a consistent view of a running sweep.
func (r *run) trials() map[int]trial {
	trials := map[int]trial{}
	for _, row := range r.table("results s --columns index,state,class,attempts,error,loss") {
		t := trial{Index: int(r.number(row["index"])), Attempts: int(r.number(row["attempts"])), State: row["state"], Class: row["class"], Error: row["error"]}
		if row["loss"] != "" && !math.IsNaN(r.number(row["loss"])) {
			t.Metrics = map[string]float64{"loss": r.number(row["loss"])}
		}
		if _, twice := trials[t.Index]; twice {
			r.t.Errorf("trial %d is listed twice", t.Index)
		}
		trials[t.Index] = t
	}
	return trials
}

func (r *run) status() status { return parseLines[status](r.cluster, r.query("status s --json"))[0] }

// finish ends all faults, and lets the sweep run to its end.
func (r *run) finish() {
	r.note("--- finish")
	r.heal()
	var last status
	for since := time.Now(); ; r.sleep(time.Second) {
		s := r.status()
		switch {
		case s.State == "finished":
			return
		case s.State == "paused" || s.State == "cancelled":
			if r.try("resume s").Code != 0 && s.State == "cancelled" {
				return // it has no trials left
			}
		}
		if s != last {
			last, since = s, time.Now()
		} else if time.Since(since) > *faultPatience {
			r.t.Fatalf("the sweep made no progress for %s:\n%s", *faultPatience, r.query("status s"))
		}
	}
}

// checkOutcome checks the ended sweep, and removes it.
func (r *run) checkOutcome() {
	trials := r.trials()
	for _, row := range parseLines[jsonTrial](r.cluster, r.query("results s --format jsonl")) {
		t := trials[row.Index]
		t.Params = row.Params
		trials[row.Index] = t
	}
	r.checkStates(trials)
	r.checkCurves(trials)
	r.checkLogsWereFreed()
	r.checkBestModel(trials)
	r.checkExport()
	if r.t.Failed() {
		return // the sweep is the evidence
	}
	r.checkRemoval()
	l := r.ledger()
	resumed := slices.DeleteFunc(slices.Clone(l.starts), func(e entry) bool { return e.checkpoint.epoch == 0 })
	r.t.Logf("%d trials, %d attempts, %d of them resumed", len(trials), len(l.starts), len(resumed))
}

func (r *run) checkStates(trials map[int]trial) {
	states, configurations := map[string]int{}, map[string]int{}
	for _, t := range trials {
		states[t.State]++
		switch {
		case t.State == "finished" && r.sweep.runCap == 0:
			key, asked := fmt.Sprint(t.Params), 1
			if fmt.Sprint(t.Params["epochs"]) == "10" { // each extend adds a trial, even if an earlier one added the same
				asked = max(1, r.extensions)
			}
			if configurations[key]++; configurations[key] > asked {
				r.t.Errorf("the configuration %s finished %d times", key, configurations[key])
			}
		case t.State != "failed":
		case strings.Contains(t.Error, "no new result"): // `extend` asked for epochs that were already trained
		default:
			r.t.Errorf("trial %d failed: %s: %s", t.Index, t.Class, t.Error)
		}
	}
	if s := r.status(); s.Finished != states["finished"] || s.Failed != states["failed"] || states["finished"]+states["failed"]+states["cancelled"] != len(trials) {
		r.t.Errorf("status has %+v, but results has %v", s, states)
	}
}

// checkCurves compares the curve and the result of every finished trial with the model.
// Which trials are stopped depends on the order of their values, so TestInterruptionsDoNotChangeEarlyStopping checks that in a simulation.
func (r *run) checkCurves(trials map[int]trial) {
	curves := map[int][]float64{}
	for _, row := range r.table("series s --metric loss") {
		index := int(r.number(row["index"]))
		value := r.number(row["value"])
		if trials[index].Class == "stopped" && r.sweep.output.precedesValidation(value) && len(curves[index]) == 0 {
			continue
		}
		curves[index] = append(curves[index], value)
		if trials[index].State == "finished" && int(r.number(row["step"])) != len(curves[index]) {
			r.t.Errorf("value %d of trial %d has the step %s", len(curves[index]), index, row["step"])
		}
	}
	for index, t := range trials {
		if t.State != "finished" {
			continue
		}
		got := curves[index]
		x, known := t.Params["x"]
		if !known { // a define-by-run trial that was stopped before it drew x
			if len(got) > 0 {
				r.t.Errorf("trial %d (%s) has values, but no x", index, t.Class)
			}
			continue
		}
		want, _ := model(x, t.Params["seed"], t.Params["epochs"])
		if t.Class != "ok" {
			want = want[:min(len(got), len(want))]
		}
		if !slices.Equal(got, want) {
			r.t.Errorf("trial %d %v (%s, %d attempts) has the curve %v, want %v", index, t.Params, t.Class, t.Attempts, got, want)
		} else if len(want) > 0 && t.Metrics["loss"] != want[len(want)-1] {
			r.t.Errorf("trial %d has the loss %v, want %v", index, t.Metrics["loss"], want[len(want)-1])
		}
	}
}

// checkBestModel fetches the best model as a user would. It waits, because a worker may still be retrying the upload.
func (r *run) checkBestModel(trials map[int]trial) {
	models := r.bestModels(trials)
	if len(models) == 0 {
		return
	}
	var problem string
	fetched := func(want checkpoint) bool {
		out := r.path("best")
		r.check(os.RemoveAll(out))
		o := r.remote(fmt.Sprintf("checkpoints get s/%d --out %s", want.index, out))
		got := copiesBelow(out)
		if r.sweep.style == "link" {
			content, _ := os.ReadFile(filepath.Join(out, r.sweep.outputDir(), "last", "state")) // a missing link yields no checkpoint
			got = inFile("state", content)
		}
		problem = fmt.Sprintf("got %v, want %s\n%s", got, want, o.Transcript())
		t := trials[want.index]
		partial := want.epoch < t.Params["epochs"]
		if t.Class == "ok" && partial && slices.Contains(r.retention.restored, want) {
			// The attempt continued through a failover, so the backup has only one of its earlier saves.
			isFinal := func(c checkpoint) bool { return c.epoch == t.Params["epochs"] }
			return o.Code == 0 && covers(got, want) && slices.ContainsFunc(got, isFinal)
		}
		if t.Class == "ok" && (want.x != t.Params["x"] || want.seed != t.Params["seed"] || partial) {
			r.t.Fatalf("trial %d %v finished with the model %s, of x %d and seed %d", t.Index, t.Params, want, want.x, want.seed)
		}
		return o.Code == 0 && covers(got, want)
	}
	if !r.poll(func() bool {
		ok := slices.ContainsFunc(models, fetched)
		if !ok {
			time.Sleep(time.Second) // each try starts a process
		}
		return ok
	}) {
		r.t.Errorf("cannot fetch the best model: %s", problem)
	}
}

func (r *run) checkExport() {
	r.must("export s -o " + r.path("export"))
	r.mustWithSpace("import " + r.path("export") + " --name copy")
	results := func(sweep string) map[string]int {
		counts := map[string]int{}
		for _, t := range parseLines[jsonTrial](r.cluster, r.query("results "+sweep+" --format jsonl")) {
			if t.State == "finished" {
				counts[fmt.Sprintf("x=%d loss=%v", t.Params["x"], t.Metrics["loss"])]++
			}
		}
		return counts
	}
	if got, want := results("copy"), results("s"); !maps.Equal(got, want) {
		r.t.Errorf("the imported export has %v, want %v", got, want)
	}
}

// checkRemoval checks that `rm` and a shutdown leave no files and no processes.
func (r *run) checkRemoval() {
	r.whileWaiting = func() {}
	r.must("rm s --yes")
	r.checkCopies()
	r.must("rm copy --yes")
	r.checkHandoversAreRemoved()
	// The coordinator keeps the .part file of an interrupted upload for a day, so the pattern matches only digests.
	stored := filepath.Join(r.coordinator.home, "checkpoints", strings.Repeat("[0-9a-f]", 64))
	// Workers delete their files in the background, so they must keep running until then.
	if !r.poll(func() bool {
		return len(r.copies())+len(r.glob(stored))+len(r.ownSharedFiles())+len(r.workerFiles("trials/*", "views/*", "*/unsent/*", "*/cached/*")) == 0
	}) {
		r.t.Errorf("checkpoints remain after rm: %v %v", r.copies(), r.ownSharedFiles())
	}
	for _, n := range slices.Backward(r.nodes()) {
		r.stop(n, syscall.SIGTERM)
	}
	for _, n := range r.nodes() {
		r.until("the processes on the machine of "+n.name+" to exit", func() bool { return len(harness.ProcessesOf(r.t, marker(n.machine))) == 0 })
	}
	left := slices.Concat(r.glob(stored), r.glob(r.path("tmp", "*")), r.glob(filepath.Join(r.coordinator.home, "worker", ".incoming", "*")),
		r.workerFiles("trials/*", "views/*", "*/unsent/*", "*/cached/*", "*/attempts/*", "*/checkpoints/*"))
	if len(left) > 0 {
		r.t.Errorf("files remain: %v", left)
	}
}

func (r *run) workerFiles(patterns ...string) (paths []string) {
	for _, w := range r.workers {
		for _, pattern := range patterns {
			paths = append(paths, r.glob(filepath.Join(w.home, "worker", pattern))...)
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}
