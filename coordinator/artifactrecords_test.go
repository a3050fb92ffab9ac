package coordinator_test

import (
	"errors"
	"testing"
	"testing/synctest"

	"swath/coordinator/files"
	"swath/sweeps"
)

func TestArtifactRecordsNeedALiveAttemptAndAValidName(t *testing.T) {
	bubble(t, func(w *world) {
		w.connect("a", 1)
		w.submit("s", 1, "")
		synctest.Wait()
		ref := at("s", 0, 1)
		for _, a := range []sweeps.Artifact{{Ref: ref}, {Ref: ref, Name: "a", Size: -1}} {
			if _, err := w.Files.Artifacts.HandleOffer("a", a, files.ArtifactOffer{}); !errors.Is(err, sweeps.ErrInvalid) {
				w.Errorf("offering %+v: %v", a, err)
			}
		}
		w.leave(ref, "old.pt", 10)
		if sizes, err := w.Files.Sizes(); err != nil || sizes["s"] != 10 {
			w.Errorf("the sizes are %v, %v", sizes, err)
		}
		must(w.T, w.Files.Artifacts.ForgetDeletedFile("another worker", sweeps.Artifact{Ref: ref, Name: "old.pt"}))
		w.wantLeft("s", "", "0 old.pt 10")
		must(w.T, w.Files.Artifacts.ForgetDeletedFile("a", sweeps.Artifact{Ref: ref, Name: "old.pt"}))
		w.wantLeft("s", "", "")
	})
}
