package coordinator_test

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"swath/coordinator/files"
	"swath/sweeps"
)

// leave uploads an artifact of so many bytes.
func (w *world) leave(ref sweeps.AttemptRef, name string, size int) {
	w.Helper()
	a := sweeps.Artifact{Ref: ref, Name: name, Size: int64(size), Worker: "host-a"}
	if err := w.Files.Artifacts.Put("a", a, strings.NewReader(strings.Repeat("x", size)), false); err != nil {
		w.Errorf("artifact %s of %s: %v", name, ref, err)
	}
	w.Files.Artifacts.EnforceQuota()
}

// wantLeft compares the artifacts of a sweep or a trial, in words.
func (w *world) wantLeft(sweep, trial, want string) {
	w.Helper()
	synctest.Wait()
	list, err := w.Artifacts(sweep, trial)
	if err != nil {
		w.Fatal(err)
	}
	var words []string
	for _, a := range list {
		word := fmt.Sprintf("%d %s %d", a.Index, a.Name, a.Size)
		f, err := w.OpenArtifact(w.Context(), a.Ref.TrialKey, a.Name)
		if err == nil {
			b, readErr := io.ReadAll(f)
			if err = errors.Join(readErr, f.Close()); len(b) != int(a.Size) || err != nil {
				w.Errorf("artifact %s has %d bytes, %v", word, len(b), err)
			}
		} else if word += " elsewhere"; !errors.Is(err, sweeps.ErrNotFound) {
			w.Error(err)
		}
		if a.Kept != (err == nil) {
			w.Errorf("artifact %s: kept is %v, reading it gives %v", word, a.Kept, err)
		}
		words = append(words, word)
	}
	if got := strings.Join(words, ", "); got != want {
		w.Errorf("artifacts are %q, want %q", got, want)
	}
}

func TestArtifactsComeWhileTrialsRun(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 2)
		w.submit("s", 2, "")
		synctest.Wait()
		w.leave(at("s", 0, 1), "epoch-1.png", 10)
		w.wantLeft("s", "", "0 epoch-1.png 10")
		w.leave(at("s", 1, 1), "epoch-1.png", 20)
		w.leave(at("s", 0, 1), "epoch-2.png", 30)
		w.leave(at("s", 0, 2), "epoch-3.png", 40) // there is no such attempt
		w.wantLeft("name-s", "", "0 epoch-1.png 10, 0 epoch-2.png 30, 1 epoch-1.png 20")
		w.wantLeft("", "s/1", "1 epoch-1.png 20")
		m.run(at("s", 0, 1), sweeps.ClassOK, 1)
		m.run(at("s", 1, 1), sweeps.ClassOK, 2)
		synctest.Wait()
		w.leave(at("s", 1, 1), "late.png", 50)
		w.restart()
		w.wantLeft("s", "", "0 epoch-1.png 10, 0 epoch-2.png 30, 1 epoch-1.png 20")

		// Who takes over a result has its pictures.
		w.submitReusing("t", 2, "", "")
		w.wantLeft("t", "", "0 epoch-1.png 10, 0 epoch-2.png 30, 1 epoch-1.png 20")
		w.wantLeft("", "t/1", "1 epoch-1.png 20")
		w.remove("t", "")
		w.remove("s", "")
		if list, err := w.left.List("s"); len(list) != 0 || err != nil {
			t.Errorf("artifacts of a removed sweep: %v, %v", list, err)
		}
	})
}

func TestQuotaOfArtifacts(t *testing.T) {
	bubble(t, func(w *world) {
		w.most = 1000
		w.restart()
		w.connect("a", 1)
		w.submit("s", 1, "")
		synctest.Wait()
		ref := at("s", 0, 1)
		w.leave(ref, "large", 11) // more than one part in a hundred
		w.leave(ref, "small", 10)
		w.wantLeft("s", "", "0 large 11 elsewhere, 0 small 10")
		for i := range 100 {
			w.leave(ref, fmt.Sprint("n", i), 10)
		}
		if size, err := w.left.Size(); size != 900 || err != nil {
			t.Errorf("artifacts take %d bytes, %v, want 900", size, err)
		}
		if _, err := w.OpenArtifact(t.Context(), ref.TrialKey, "small"); !errors.Is(err, sweeps.ErrNotFound) {
			t.Errorf("the oldest is still there: %v", err)
		}
		if !strings.Contains(w.log.String(), "evicted the oldest artifacts") {
			t.Error("the log does not say that artifacts were dropped")
		}

		w.most = -1
		w.restart()
		w.connect("a", 1, ref)
		w.leave(ref, "one", 1)
		if _, err := w.OpenArtifact(t.Context(), ref.TrialKey, "one"); !errors.Is(err, sweeps.ErrNotFound) {
			t.Errorf("kept although the quota is 0: %v", err)
		}
	})
}

// A model on another machine is copied when its trial ends. If the quota is short, the best trial's model stays.
func TestLargeArtifactsOfTheBestTrialAreKept(t *testing.T) {
	bubble(t, func(w *world) {
		w.most = 1000
		w.restart()
		m := w.connect("a", 1)
		w.submit("s", 4, "")
		for i, trial := range []struct {
			loss float64
			size int
		}{{2, 600}, {1, 600}, {3, 600}, {4, 1001}} {
			synctest.Wait()
			ref := at("s", int64(i), 1)
			w.leave(ref, "plot", 10)
			a := sweeps.Artifact{Ref: ref, Name: "model", Size: int64(trial.size)}
			wanted, err := w.Files.Artifacts.HandleOffer("a", a, files.ArtifactOffer{})
			if err != nil || wanted != (trial.size <= 1000) {
				t.Fatalf("the offer of trial %d: wanted is %v, %v", i, wanted, err)
			}
			if wanted {
				must(t, w.Files.Artifacts.Put("a", a, strings.NewReader(strings.Repeat("x", trial.size)), true))
			}
			w.Files.Artifacts.EnforceQuota()
			m.run(ref, sweeps.ClassOK, trial.loss)
		}
		w.wantLeft("s", "", "0 model 600 elsewhere, 0 plot 10, 1 model 600, 1 plot 10, 2 model 600 elsewhere, 2 plot 10, 3 model 1001 elsewhere, 3 plot 10")
	})
}
