package sweeps_test

import (
	"strconv"
	"strings"
	"testing"

	"swath/sweeps"
)

func TestATrainingScoreIsNotChosenOverAHeldOutOne(t *testing.T) {
	for printed, want := range map[string]string{
		"loss=0.1 val_pesq=2.5":                       "",
		"loss=0.1 val_score=87":                       "",
		"acc=0.9 eval/spearman=0.5":                   "",
		"loss=0.1 val_sharpe_ratio=1.5":               "",
		"loss=0.1 val_BCEDice=0.4":                    "",
		"loss=0.1 test_kappa=0.5":                     "",
		"loss=0.1 val=0.8":                            "",
		"loss=0.1 val_loss=0.2 val_pesq=2.5":          "val_loss",
		"loss=0.1 grad_norm=2.5":                      "loss",
		"loss=0.1 val_time=2.5 eval_steps_per_sec=3":  "loss",
		"loss=0.1 val_samples=500 n_val=500 val=500":  "loss",
		"loss=0.1 val_graphs=300 eval_minutes=0.5":    "loss",
		"loss=0.1 val_mem_gb=1.5":                     "loss",
		"loss=0.1 val_ratio=0.1 test_size=0.2":        "loss",
		"reward=3.5 eval/mean_episode_length=200.125": "reward",
	} {
		trial := &sweeps.Trial{State: sweeps.TrialFinished, Metrics: map[string]sweeps.Summary{}}
		for _, pair := range strings.Fields(printed) {
			name, text, _ := strings.Cut(pair, "=")
			value, _ := strconv.ParseFloat(text, 64)
			trial.Metrics[name] = sweeps.Summary{Last: value}
		}
		choice, err := sweeps.ChooseObjective(func(visit func(*sweeps.Trial) bool) error { visit(trial); return nil }, false)
		if err != nil || choice.Objective.Name != want || (want == "") != (len(choice.Undirected) == 1) {
			t.Errorf("%s: chose %q and offers %v (%v), want %q", printed, choice.Objective.Name, choice.Undirected, err, want)
		}
	}
}
