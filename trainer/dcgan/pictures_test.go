package dcgan

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// TestPictureErrorsSurface: a picture that cannot be saved fails the training, and no checkpoint makes a later attempt skip it.
func TestPictureErrorsSurface(t *testing.T) {
	for name, c := range map[string]struct {
		sampleEvery int
		checkpoints string
	}{"before a checkpoint": {1, t.TempDir()}, "before the next picture": {1, ""}, "at the end": {0, ""}} {
		o := Options{ArtifactDir: filepath.Join(t.TempDir(), "missing"), CheckpointDir: c.checkpoints}
		_, err := train(t.Context(), t, config(t, small(map[string]any{"sample_every": c.sampleEvery})), &recorder{}, o)
		if !errors.Is(err, os.ErrNotExist) {
			t.Errorf("%s: error %v", name, err)
		}
		if c.checkpoints != "" && len(contents(t, c.checkpoints)) > 0 {
			t.Errorf("%s: a checkpoint is saved", name)
		}
	}
}

// TestInterruptionCompletesPictures interrupts a training without checkpoints right after it has started a picture.
func TestInterruptionCompletesPictures(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	dir := t.TempDir()
	c := config(t, small(map[string]any{"report_every": 0}))
	if _, err := train(ctx, t, c, &recorder{onReport: cancel}, Options{ArtifactDir: dir}); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	checkPictures(t, dir, []string{"samples-epoch-001.png"})
}
