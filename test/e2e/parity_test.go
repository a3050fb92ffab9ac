//go:build e2e && unix

package e2e_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"swath/proto/wire"
	"swath/sweeps"
	"swath/test/harness"
)

// parityScript prints a result that shows what it received: 100 times x, plus the training seed.
const parityScript = `import argparse, os, time
p = argparse.ArgumentParser()
p.add_argument("--x", type=int, default=5)
p.add_argument("--%[1]s", type=int, default=42)
%[2]s
a = p.parse_args()
%[3]s
print(f"accuracy={100 * a.x + a.%[1]s}")
`

const splitSeedOption = `p.add_argument("--split_seed", type=int, default=7)`

// paritySweep is a sweep that one kind of client changes.
type paritySweep struct {
	t                  *testing.T
	client, name       string
	address, dashboard string
	grpc               *wire.Client
}

func (s paritySweep) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s paritySweep) swath(args ...string) harness.Outcome {
	return harness.RunInProcess(s.t, append(args, "--coordinator", s.address)...)
}

func (s paritySweep) writeScript(seed, option, statement string) {
	s.must(os.WriteFile("train.py", fmt.Appendf(nil, parityScript, seed, option, statement), 0o600))
}

func (s paritySweep) writeFile(values, more string) string {
	source := "name: " + s.name + "\nprogram: train.py\nmethod: grid\nmetric: {name: accuracy}\nparameters:\n  x: {values: " + values + "}\n" + more
	s.must(os.WriteFile("s.yaml", []byte(source), 0o600))
	return source
}

// finish runs the sweep from the command line, whichever client changes it afterward.
func (s paritySweep) finish(values, more string) {
	s.writeFile(values, more)
	s.swath("submit", "s.yaml").Want(s.t, 0)
	s.swath("watch", s.name)
}

// request makes a request in the form that the sweep's client uses, and returns the body of an HTTP response.
func (s paritySweep) request(args []string, path string, body map[string]any, call func() error) (string, error) {
	switch s.client {
	case "grpc":
		return "", call()
	case "cli":
		if o := s.swath(args...); o.Code != 0 {
			return "", errors.New(o.Transcript())
		}
		return "", nil
	}
	data, err := json.Marshal(body)
	s.must(err)
	request, err := http.NewRequestWithContext(s.t.Context(), http.MethodPost, "http://"+s.dashboard+"/api/sweeps"+path, bytes.NewReader(data))
	s.must(err)
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	s.must(err)
	defer response.Body.Close()
	data, err = io.ReadAll(response.Body)
	s.must(err)
	if response.StatusCode != http.StatusOK {
		return "", errors.New(string(data))
	}
	return string(data), nil
}

func (s paritySweep) wantResults(want ...float64) {
	s.t.Helper()
	s.swath("watch", s.name)
	var got []float64
	for _, row := range harness.ParseRows(s.t, s.swath("results", s.name, "--format", "jsonl")) {
		if value, ok := row.Metrics["accuracy"].(float64); ok && row.State == "finished" {
			got = append(got, value)
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		s.t.Errorf("the results are %v, want %v", got, want)
	}
}

// submit expects the results, except over gRPC, which reads no script and must say so.
func (s paritySweep) submit(key string, want ...float64) {
	source := s.writeFile("[1]", key)
	dir, err := os.Getwd()
	s.must(err)
	_, err = s.request([]string{"submit", "s.yaml"}, "", map[string]any{"source": source, "work_dir": dir}, func() error {
		st, err := s.grpc.Submit(s.t.Context(), sweeps.Submission{ID: sweeps.SweepID("s" + s.name), Source: []byte(source), File: "s.yaml", WorkDir: dir})
		s.must(err)
		if !slices.ContainsFunc(st.AllWarnings, func(w sweeps.Warning) bool { return w.Kind == "unread-script" }) {
			s.t.Errorf("the warnings are %v, want one of the kind unread-script", st.AllWarnings)
		}
		s.swath("cancel", s.name, "--yes")
		s.swath("watch", s.name)
		return nil
	})
	s.must(err)
	if s.client != "grpc" {
		s.wantResults(want...)
	}
}

func (s paritySweep) addSeeds(total int) error {
	args := []string{"extend", s.name + "/0", "--seeds", fmt.Sprint(total)}
	_, err := s.request(args, "/"+s.name+"/repeat", map[string]any{"indices": []int{0}, "total": total}, func() error {
		_, _, err := s.grpc.AddSeeds(s.t.Context(), s.name, []int64{0}, total, "")
		return err
	})
	return err
}

func (s paritySweep) checkBaseline() {
	s.submit("baseline: defaults\n", 142, 542)
	if s.client != "grpc" {
		s.swath("results", s.name, "--format", "jsonl").WantStdout(s.t, `"x":5`)
	}
}

// submitAsWritten submits a file that needs no values from its script.
func (s paritySweep) submitAsWritten(source string) {
	dir, err := os.Getwd()
	s.must(err)
	_, err = s.request([]string{"submit", "s.yaml"}, "", map[string]any{"source": source, "work_dir": dir}, func() error {
		_, err := s.grpc.Submit(s.t.Context(), sweeps.Submission{ID: sweeps.SweepID("s" + s.name), Source: []byte(source), File: "s.yaml", WorkDir: dir})
		return err
	})
	s.must(err)
}

func (s paritySweep) checkMeasuredTime() {
	s.submitAsWritten(s.writeFile("[1, 2]", "constraints: [duration_s <= 3600]\n"))
	s.wantResults(142, 242)
	s.swath("best", s.name, "--json").Want(s.t, 0).WantStdout(s.t, `"params":{"x":2}`)
}

func (s paritySweep) checkLogStep() {
	s.submitAsWritten(s.writeFile("[1]", "  random_state: {min: 2, max: 8, step: 2, distribution: log_uniform_values}\n"))
	s.wantResults(102, 104, 108)
	s.swath("results", s.name, "--agg", "sum(accuracy)", "--format", "jsonl").WantStdout(s.t, `{"sum(accuracy)":314}`)
}

func (s paritySweep) checkAddedSeeds() {
	s.finish("[1]", "run_cap: 1\n")
	s.must(s.addSeeds(2))
	s.wantResults(100, 142)
	s.writeFile("[1, 2]", "run_cap: 2\n")
	s.swath("edit", s.name, "s.yaml", "--yes").WantStdout(s.t, "run_cap: 2 includes the 1 trial with added seeds")
}

func (s paritySweep) checkTwoSeeds(parameter string) {
	s.writeScript("random_state", splitSeedOption, "assert a.split_seed == 7")
	s.finish("[1]", parameter)
	if err := s.addSeeds(2); err == nil || !strings.Contains(err.Error(), "--seed-name") {
		s.t.Fatalf("adding seeds returned %v, want a request for --seed-name", err)
	}
	s.swath("extend", s.name+"/0", "--seeds", "2", "--seed-name", "random_state").Want(s.t, 0)
	s.must(s.addSeeds(3))
	s.wantResults(100, 101, 142)
}

func (s paritySweep) checkPinnedSplit() {
	s.writeScript("seed", splitSeedOption, "assert a.split_seed == 8")
	s.finish("[1]", "  split_seed: {value: 8}\n")
	s.must(s.addSeeds(2))
	s.wantResults(100, 142)
}

// checkRerun expects that the command line uploads a fix, and that the other clients learn of the snapshot.
func (s paritySweep) checkRerun() {
	s.writeScript("random_state", "", "assert a.x != 2")
	s.finish("[1, 2]", "retries: 0\n")
	s.writeScript("random_state", "", "")
	hasSnapshot := false
	body, err := s.request([]string{"rerun", s.name, "--failed"}, "/"+s.name+"/rerun", map[string]any{"failed": true}, func() error {
		st, _, err := s.grpc.Rerun(s.t.Context(), s.name, sweeps.Rerun{Failed: true})
		hasSnapshot = err == nil && st.Code.Digest != ""
		return err
	})
	s.must(err)
	if hasSnapshot || strings.Contains(body, `"snapshot":true`) {
		s.wantResults(142)
	} else {
		s.wantResults(142, 242)
	}
}

func (s paritySweep) checkEdit() {
	s.finish("[1]", "")
	source := s.writeFile("[1, 2]", "exclude: [{x: 3}]\n")
	body, err := s.request([]string{"edit", s.name, "s.yaml", "--yes"}, "/"+s.name+"/edit", map[string]any{"source": source}, func() error {
		_, _, err := s.grpc.Edit(s.t.Context(), s.name, sweeps.Edit{Source: []byte(source), File: "s.yaml"})
		return err
	})
	s.must(err)
	s.wantResults(142, 242)
	s.swath("best", s.name).WantStdout(s.t, "x: 2")
	if s.client == "http" && !strings.Contains(body, "warning: exclude") {
		s.t.Errorf("the answer is %s, want a warning about exclude", body)
	}
}

func (s paritySweep) checkResume() {
	gate := s.t.TempDir() + "/gate"
	s.writeScript("random_state", "", fmt.Sprintf("while a.x == 2 and not os.path.exists(%q): time.sleep(0.02)", gate))
	s.finish("[9]", "")
	s.writeFile("[9, 2]", "")
	s.swath("edit", s.name, "s.yaml", "--yes").Want(s.t, 0)
	s.swath("discard", s.name+"/0", "--yes").Want(s.t, 0)
	s.swath("cancel", s.name, "--yes").Want(s.t, 0)
	s.swath("watch", s.name)
	s.must(os.WriteFile(gate, nil, 0o600))
	_, err := s.request([]string{"resume", s.name}, "/"+s.name+"/resume", nil, func() error {
		_, _, err := s.grpc.Rerun(s.t.Context(), s.name, sweeps.Rerun{Unstarted: true, Indices: []int64{0, 1, 2}})
		return err
	})
	s.must(err)
	s.wantResults(242)
}

func TestAllClientsGetTheSameTrials(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("the training script needs python3")
	}
	dashboard := harness.ReserveAddress(t)
	_, address := harness.StartCoordinator(t, t.TempDir(), "--http", dashboard)
	harness.StartWorker(t, address, "--slots", "2")
	connection, err := wire.Dial(address)
	if err != nil {
		t.Fatal(err)
	}
	defer connection.Close()
	for _, scenario := range []struct {
		name  string
		check func(paritySweep)
	}{
		{"repeat", func(s paritySweep) { s.submit("repeat: 2\n", 100, 101) }},
		{"baseline", paritySweep.checkBaseline},
		{"measured-time", paritySweep.checkMeasuredTime},
		{"log-step", paritySweep.checkLogStep},
		{"added-seeds", paritySweep.checkAddedSeeds},
		{"two-seeds", func(s paritySweep) { s.checkTwoSeeds("") }},
		{"two-seeds-one-pinned", func(s paritySweep) { s.checkTwoSeeds("  split_seed: {value: 7}\n") }},
		{"pinned-split", paritySweep.checkPinnedSplit},
		{"rerun", paritySweep.checkRerun},
		{"edit", paritySweep.checkEdit},
		{"resume", paritySweep.checkResume},
	} {
		for _, client := range []string{"cli", "http", "grpc"} {
			name := scenario.name + "-" + client
			t.Run(name, func(t *testing.T) {
				t.Chdir(t.TempDir())
				s := paritySweep{t, client, name, address, dashboard, connection}
				s.writeScript("random_state", "", "")
				scenario.check(s)
			})
		}
	}
}
