package modelstate_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"

	"swath/cli/modelstate"
)

func TestALightningCheckpointHasTheScoreUnderWhichItWasSaved(t *testing.T) {
	want := []modelstate.Score{{Model: "best.ckpt", Metric: "val_loss", Value: 0.25}}
	if got := modelstate.Scores("testdata", "val_loss"); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestADamagedCheckpointHasNoScore(t *testing.T) {
	whole, err := os.ReadFile("testdata/best.ckpt")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for _, size := range []int{0, 100, len(whole) / 2} {
		if err := os.WriteFile(filepath.Join(dir, "best.ckpt"), whole[:size], 0o600); err != nil {
			t.Fatal(err)
		}
		if got := modelstate.Scores(dir, "val_loss"); got != nil {
			t.Errorf("the first %d bytes have the scores %v", size, got)
		}
	}
}

func TestATrainerCheckpointHasTheScoreOfItsStep(t *testing.T) {
	const history = `"log_history": [{"step": 10, "eval_loss": 0.5, "eval_f1": 0.7}, {"step": 10, "loss": 0.9}, {"step": 20, "eval_loss": 0.4, "eval_f1": 0.8}]}`
	dir := t.TempDir()
	err := os.CopyFS(dir, fstest.MapFS{
		"out/checkpoint-10/trainer_state.json": {Data: []byte(`{"global_step": 10, ` + history)},
		"out/checkpoint-25/trainer_state.json": {Data: []byte(`{"global_step": 25, ` + history)},
		"out/trainer_state.json":               {Data: []byte(`{"global_step": 20, ` + history)},
	})
	if err != nil {
		t.Fatal(err)
	}
	for objective, want := range map[string]modelstate.Score{
		"eval/f1": {Model: "out/checkpoint-10", Metric: "eval_f1", Value: 0.7},
		"loss":    {Model: "out/checkpoint-10", Metric: "eval_loss", Value: 0.5},
		"bleu":    {Model: "out/checkpoint-10", Metric: "eval_loss", Value: 0.5},
	} {
		if got := modelstate.Scores(dir, objective); len(got) != 1 || got[0] != want {
			t.Errorf("%s: got %v, want %v", objective, got, want)
		}
	}
}
