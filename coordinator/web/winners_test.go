package web_test

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"swath/coordinator/storetest"
	"swath/sweeps"
)

// weights is the checkpoint of trial 0. It takes several reads.
var weights = strings.Repeat("weights", 20_000)

// saveModels gives trial 0 a stored checkpoint, and trial 1 one that has been deleted.
func saveModels(t *testing.T, trials []*sweeps.Trial) *storetest.MemBlobs {
	t.Helper()
	blobs, digest := &storetest.MemBlobs{}, fmt.Sprintf("%x", sha256.Sum256([]byte(weights)))
	if err := blobs.Append(digest, 0, []byte(weights)); err != nil {
		t.Fatal(err)
	}
	if err := blobs.Complete(digest); err != nil {
		t.Fatal(err)
	}
	trials[0].Checkpoints = []sweeps.Checkpoint{{Attempt: 1, Step: 999, Value: 0.001, Digest: digest, Size: int64(len(weights))}}
	trials[1].Checkpoints = []sweeps.Checkpoint{{Attempt: 1, Step: 999, Digest: strings.Repeat("0", 64), Size: 1}}
	return blobs
}

func TestWinnerAndItsModel(t *testing.T) {
	server, _ := site(t)
	for _, c := range []struct {
		path   string
		status int
		want   string
	}{
		{"best", http.StatusOK, `[{"best_trial":0,"metric":"loss","mean":0.50`},
		{"best", http.StatusOK, `"count":2,"feasible":true,"yaml":"lr: 0.1\nnote:`},
		{"best?where=lr%3C0.1", http.StatusOK, `[{"best_trial":2,`},
		{"best?where=lr%3E1", http.StatusOK, `[]`},
		{"models/best", http.StatusOK, `{"index":0,"kept":true,"step":999,"value":0.001,"size":140000}`},
		{"models/best/archive", http.StatusOK, weights},
		{"models/1", http.StatusOK, `"rerun":"swath rerun shapes/1"`},
		{"models/1/archive", http.StatusNotFound, "`swath rerun shapes/1` trains it again"},
		{"models/2/archive", http.StatusNotFound, "trial 2 has no checkpoint"},
		{"models/x/archive", http.StatusBadRequest, "invalid trial"},
	} {
		if status, body := call(t, server, http.MethodGet, "/api/sweeps/shapes/"+c.path, "", nil); status != c.status || !strings.Contains(string(body), c.want) {
			t.Errorf("%s: %d %.200s, want %d %.200s", c.path, status, body, c.status, c.want)
		}
	}
}
