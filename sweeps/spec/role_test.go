package spec

import (
	"fmt"
	"strings"
	"testing"
)

func TestInferRole(t *testing.T) {
	for role, names := range map[Role]string{
		Average:  "seed training.seed random_seed random-seed manualSeed data_seed seed_everything random_state model.random_state fold cv_fold fold_idx data.fold",
		Separate: "dataset dataset_name data.dataset dataset.name env_id task_name",
		Tune:     "lr n_fold k_fold n_folds num_seeds use_seed seed_length speed unfold split dataset_size dataset.batch_size train_dataset",
	} {
		for name := range strings.FieldsSeq(names) {
			if got := InferRole(name, nil); got != role {
				t.Errorf("%s has role %s, want %s", name, got, role)
			}
		}
	}
}

func TestRoles(t *testing.T) {
	for _, c := range []struct{ file, want string }{
		{"parameters: {lr: {values: [1, 2]}, fold: {min: 0, max: 4}, dataset: {values: [a, b]}, seed: {value: 1}}", "dataset:separate fold:average lr:tune"},
		{"repeat: 2\nparameters: {dataset: {values: [a, b], role: tune}, site: {values: [a, b], role: separate}}", "dataset:tune! site:separate! seed:average!"},
		{"parameters: {split: {values: [2, 0, 1]}}", "split:average"},
		{"parameters: {split: {values: [70, 80]}, fixed_seed: {values: [true, false]}}", "fixed_seed:tune split:tune"},
		{"parameters: {data: {role: separate, parameters: {path: {values: [a, b]}, crop: {values: [1, 2], role: tune}}}}", "data.crop:tune! data.path:separate!"},
		{"zip: [dataset, classes]\nparameters: {dataset: {values: [a, b]}, classes: {values: [10, 10]}, lr: {values: [1, 2]}}", "classes:separate dataset:separate lr:tune"},
		{"zip: [seed, lr]\nparameters: {seed: {values: [1, 2]}, lr: {values: [1, 2]}}", "lr:tune seed:average"},
		{"parameters: {fold: {values: [1, 2]}, lr: {values: [1, 2]}, out: {expr: lr + fold}, wd: {expr: lr / 2}}", "fold:average lr:tune out:average wd:tune"},
	} {
		s, _ := mustPlan(t, "program: t.py\nmethod: grid\n"+c.file)
		var got []string
		for _, r := range s.Roles() {
			got = append(got, fmt.Sprintf("%s:%s%s", r.Name, r.Role, map[bool]string{true: "!"}[r.Stated]))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s\nhas roles %v, want %s", c.file, got, c.want)
		}
	}
	if r := (*Spec)(nil).RoleOf("fold"); r.Role != Average || r.Stated {
		t.Errorf("without a file, fold has %+v", r)
	}
	_, err := Parse([]byte("program: t.py\nmethod: grid\nparameters: {a: {values: [1], role: seperate}}"), "s.yaml")
	if err == nil || !strings.Contains(err.Error(), `did you mean "separate"`) {
		t.Errorf("a misspelled role: %v", err)
	}
}
