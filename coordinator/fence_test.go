package coordinator_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"swath/coordinator/dispatch"
	"swath/coordinator/files"
	"swath/coordinator/storetest"
	"swath/sweeps"
)

// startOnlyTrial starts the only trial of sweep s on worker a.
func (w *world) startOnlyTrial() sweeps.AttemptRef {
	w.Helper()
	m, ref := w.connect("a", 1), at("s", 0, 1)
	w.submit("s", 1, "")
	m.wantSaid("start s/0#1")
	m.OnStarted(ref, 0, nil)
	return ref
}

func expireLeases() {
	time.Sleep(3 * dispatch.DefaultConfig().Lease)
	synctest.Wait()
}

// wantPostponed checks that an error makes a worker repeat its upload.
func (w *world) wantPostponed(err error) {
	w.Helper()
	if !errors.Is(err, sweeps.ErrUnavailable) || errors.Is(err, files.ErrRefused) {
		w.Errorf("the upload returned %v, want it to be postponed", err)
	}
}

func TestUploadsMayOvertakeHelloAfterAnOutage(t *testing.T) {
	for _, restart := range []bool{false, true} {
		bubble(t, func(w *world) {
			ref, model := w.startOnlyTrial(), content("model", 100)
			if expireLeases(); restart {
				w.restart()
			}
			w.wantPostponed(w.save("a", ref, 5, model, unscored))
			w.leave(ref, "plot.png", 10)
			if err := w.save("b", ref, 5, model, unscored); !errors.Is(err, files.ErrRefused) {
				w.Errorf("the upload of another worker returned %v, want a refusal", err)
			}
			m := w.connect("a", 1, ref)
			must(w.T, w.save("a", ref, 5, model, unscored))
			m.exit(ref, sweeps.ClassOK)
			w.want("s", sweeps.SweepFinished, "0 finished 1")
			w.wantKept("s", "0 at 5")
			w.wantLeft("s", "", "0 plot.png 10")
		})
	}
}

func TestLeaseExpiresDuringAnUpload(t *testing.T) {
	for _, sent := range []int64{50, 100} {
		bubble(t, func(w *world) {
			ref, model := w.startOnlyTrial(), content("model", 100)
			u, err := w.Files.BeginUpload("a", ref, sweeps.Checkpoint{Step: 5, Digest: storetest.Digest(model), Size: 100, Value: unscored})
			must(w.T, err)
			must(w.T, u.Write(0, model[:sent]))
			if expireLeases(); sent < 100 {
				w.wantPostponed(u.Write(sent, model[sent:]))
			} else {
				w.wantPostponed(u.Finish(w.Context()))
			}
			u.Close()
			w.connect("a", 1, ref)
			synctest.Wait()
			must(w.T, w.save("a", ref, 5, model, unscored))
			w.wantKept("s", "0 at 5")
		})
	}
}

func TestUploadsAreRefusedOnceALostAttemptCannotReturn(t *testing.T) {
	for name, decide := range map[string]func(*world){
		"replaced": func(w *world) { w.connect("b", 1).wantSaid("start s/0#2") },
		"cancelled": func(w *world) {
			_, err := w.Cancel(w.Context(), "s")
			must(w.T, err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				ref := w.startOnlyTrial()
				expireLeases()
				decide(w)
				if err := w.save("a", ref, 5, content("model", 100), 1); !errors.Is(err, files.ErrRefused) {
					w.Errorf("the upload returned %v, want a refusal", err)
				}
				w.leave(ref, "plot.png", 10)
				w.wantLeft("s", "", "")
			})
		})
	}
}
