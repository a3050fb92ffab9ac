package spec

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestKeysAreLeftOut(t *testing.T) {
	const rest = "program: t.py\nmethod: grid\nmetric: {name: loss}\n\n# a range\nparameters: {lr: {values: [1, 2]}}\n"
	for name, env := range map[string]string{
		"plain":         "env:\n  HF_TOKEN: hf_Qq7Zr1Tt5Vv9  # mine\n  OMP_NUM_THREADS: 2\n",
		"quoted":        "env: {DB_PASSWORD: \"hf_Qq7Zr1Tt5Vv9\", API_KEY: 'hf_Qq7Zr1Tt5Vv9', OMP_NUM_THREADS: 2}\n",
		"by its value":  "env: {LOGIN: hf_Qq7Zr1Tt5Vv9, DB: 'postgres://a:hf_Qq7Zr1Tt5Vv9@db/x', OMP_NUM_THREADS: 2}\n",
		"several lines": "env:\n  SSH_KEY: |\n    -----BEGIN\n    hf_Qq7Zr1Tt5Vv9\n  OMP_NUM_THREADS: 2\n",
		"escapes":       "env: {PGPASSWORD: \"hf_Qq7Zr1Tt5Vv9\\t\", OMP_NUM_THREADS: 2}\n",
		"an alias":      "description: &d hf_Qq7Zr1Tt5Vv9\nenv: {TOKEN: *d, OMP_NUM_THREADS: 2}\n",
		"given twice":   "env: {TOKEN: hf_Qq7Zr1Tt5Vv9, TOKEN: hf_Qq7Zr1Tt5Vv9, OMP_NUM_THREADS: 2}\n",
		"a comment":     "# TOKEN=hf_Qq7Zr1Tt5Vv9\nenv: {TOKEN: hf_Qq7Zr1Tt5Vv9, OMP_NUM_THREADS: 2}\n",
		"short":         "env: {DB_PASSWORD: hf_Qq, OMP_NUM_THREADS: 2}\n",
	} {
		t.Run(name, func(t *testing.T) {
			source := []byte(env + rest)
			before, err := Parse(source, "a.yaml")
			if err != nil {
				t.Fatal(err)
			}
			shown, names := RedactSecrets(source)
			after, err := Parse(shown, "a.yaml")
			if err != nil {
				t.Fatalf("%v\n%s", err, shown)
			}
			if strings.Contains(string(shown), "hf_Qq") {
				t.Errorf("want the secret hf_Qq removed from:\n%s", shown)
			}
			if !strings.Contains(string(shown), "# a range") {
				t.Errorf("want the comment \"# a range\" kept in:\n%s", shown)
			}
			if after.Env["OMP_NUM_THREADS"] != "2" {
				t.Errorf("OMP_NUM_THREADS is %q, want %q", after.Env["OMP_NUM_THREADS"], "2")
			}
			if len(names) == 0 || len(after.SubmitErrors) != len(names) {
				t.Errorf("redacted %q with the errors %v, want at least one name, and an error for each", names, after.SubmitErrors)
			}
			again := RestoreSecrets([]byte(strings.Replace(string(shown), "[1, 2]", "[1, 3]", 1)), source)
			restored, err := Parse(again, "a.yaml")
			if err != nil || fmt.Sprint(restored.Env) != fmt.Sprint(before.Env) || len(restored.SubmitErrors) > 0 {
				t.Errorf("env is %v again, %v\n%s", restored.Env, err, again)
			}
			for _, d := range slices.Concat(Differences(source, []byte(rest)), Differences(source, []byte("env: {TOKEN: hf_Qq7Zr1Tt5, DB_PASSWORD: hf_Qqa}\n"+rest))) {
				if strings.Contains(d.OldValue+d.NewValue, "hf_Qq") && d.Key != "description" {
					t.Errorf("the differences have a key: %v", d)
				}
			}
		})
	}
}

func TestOtherVariablesStay(t *testing.T) {
	source := "env: {TOKENIZERS_PARALLELISM: 'false', MAX_TOKENS: 4096, CUDA_VISIBLE_DEVICES: 0, DATA: /data/imagenet2012/train, HF_TOKEN: '${envvar:HF_TOKEN}', PASS: 2,\n  PYTORCH_CUDA_ALLOC_CONF: 'expandable_segments:True', MASTER: 'tcp://host:29500', RUN_ID: 2026-12-22_resnet50_long_training_of_the_lab}\n"
	if shown, names := RedactSecrets([]byte(source)); len(names) > 0 || string(shown) != source {
		t.Errorf("%q are left out", names)
	}
}
