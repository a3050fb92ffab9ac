package loggers

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/encoding/protowire"

	"swath/worker/exec"
)

func writeFile(t *testing.T, path string, content []byte) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, content, 0o644)); err != nil {
		t.Fatal(err)
	}
}

// MLflow's autologging writes values again, here after the agent was replaced.
func TestRepeatedValuesOfMLflow(t *testing.T) {
	const curve = "1700000000000 0.9 0\n1700000000001 0.5 1\n1700000000002 0.5 2\n"
	w, of := newWatcher(t), newTrial(t, "a")
	path := filepath.Join(mlflowDir(of.Dir), "0", "r", "metrics", "loss")
	writeFile(t, path, []byte(curve))
	w.Watch(of)
	w.pollTrials(w.trialsToPoll())
	writeFile(t, path, []byte(curve+curve+"1700000000003 0.9 0\n"))
	newWatcher(t).Finish(of, false)
	if diff := cmp.Diff([]string{"loss 0 0.9", "loss 1 0.5", "loss 2 0.5", "loss 3 0.9"}, reported(t, of)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestMLflowOfAVeryShortTrial(t *testing.T) {
	of := newTrial(t, "a")
	writeFile(t, filepath.Join(mlflowDir(of.Dir), "0", "r", "metrics", "loss"), []byte("1700000000000 0.9 0\n"))
	of.Began = time.Now().Add(time.Hour) // the trial counts as young on a machine of any speed
	newWatcher(t).Finish(of, false)
	if diff := cmp.Diff([]string{"loss 0 0.9"}, reported(t, of)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// events returns an event file in which acc has one value at several steps.
func events(acc float32, steps ...uint64) (file []byte) {
	nested := func(field protowire.Number, content []byte) []byte {
		return protowire.AppendBytes(protowire.AppendTag(nil, field, protowire.BytesType), content)
	}
	scalar := protowire.AppendFixed32(protowire.AppendTag(nested(1, []byte("acc")), 2, protowire.Fixed32Type), math.Float32bits(acc))
	for _, step := range steps {
		event := protowire.AppendVarint(protowire.AppendTag(nested(5, nested(1, scalar)), 2, protowire.VarintType), step)
		size := binary.LittleEndian.AppendUint64(nil, uint64(len(event)))
		file = binary.LittleEndian.AppendUint32(append(file, size...), checksum(size))
		file = binary.LittleEndian.AppendUint32(append(file, event...), checksum(event))
	}
	return file
}

// Each attempt writes to a new directory, and logs its number as the value. The report was inherited up to step 1.
func TestResumedAttemptContinuesTheMetric(t *testing.T) {
	for name, tc := range map[string]struct {
		steps []uint64 // of the third attempt
		want  []string
	}{
		"a step is repeated":  {[]uint64{4, 5}, []string{"acc 1 1", "acc 2 1", "acc 3 2", "acc 4 3", "acc 5 3"}},
		"nothing left to log": {nil, []string{"acc 1 1", "acc 2 1", "acc 3 2", "acc 4 2"}},
	} {
		w, of := newWatcher(t), newTrial(t, "a")
		writeFile(t, exec.ReportFile(of.Dir), []byte(`{"logged":{"acc":1},"step":1}`+"\n"))
		for i, steps := range [][]uint64{{1, 2, 3}, {3, 4}, tc.steps} {
			made := time.Now().Add(time.Duration(i-2) * time.Hour).Unix()
			path := filepath.Join(exec.PrivateCheckpointDir(of.Dir), fmt.Sprint("version_", i), fmt.Sprintf("events.out.tfevents.%d.host.7.0", made))
			writeFile(t, path, events(float32(i+1), steps...))
		}
		w.Finish(of, false)
		if diff := cmp.Diff(tc.want, reported(t, of)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
