// Package modelstate reads the scores that Hugging Face's Trainer and Lightning record with the models that they save.
package modelstate

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"swath/internal/fileio"
)

// Score is the value of a metric for one saved model.
type Score struct {
	Model  string // its file or directory, with slashes
	Metric string
	Value  float64
}

// Scores returns the recorded scores of the models in a directory. Of several metrics, it prefers the objective. A file that cannot be read has no score.
func Scores(dir, objective string) (scores []Score) {
	_ = fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		file := filepath.Join(dir, filepath.FromSlash(name))
		switch {
		case entry.Name() == "trainer_state.json":
			scores = append(scores, trainerScores(file, path.Dir(name), objective)...)
		case path.Ext(name) == ".ckpt":
			scores = append(scores, lightningScores(file, name)...)
		}
		return nil
	})
	return scores
}

// trainerScores returns the evaluation at the step of a Trainer's checkpoint. The state in the output directory itself does not count, because
// the model beside it may be the best one, and its last evaluation that of the test set.
func trainerScores(file, model, objective string) []Score {
	var state struct {
		Step    float64          `json:"global_step"`
		History []map[string]any `json:"log_history"`
	}
	if fileio.ReadJSON(file, &state) != nil || path.Base(model) != fmt.Sprintf("checkpoint-%.0f", state.Step) {
		return nil
	}
	objective = strings.ReplaceAll(objective, "/", "_") // loggers get eval/f1
	for _, metric := range []string{"eval_" + objective, objective, "eval_loss"} {
		for _, entry := range slices.Backward(state.History) {
			if value, has := entry[metric].(float64); has && entry["step"] == state.Step {
				return []Score{{model, metric, value}}
			}
		}
	}
	return nil
}
