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

func TestSecretsOfSetupAreHiddenAndRestored(t *testing.T) {
	const rest = "program: t.py\nmethod: grid\nmetric: {name: loss}\nparameters: {lr: {values: [1, 2]}}\n"
	for name, setup := range map[string]string{
		"plain":            "setup: export HF_TOKEN=Qq7Zr1Tt5Vv9 && pip install a\n",
		"a list":           "setup: [pip install a, 'export A=1 DB_PASSWORD=\"Qq7 x\"']\n",
		"escapes":          "setup: \"export DB_PASSWORD=\\\"Qq7x\\\"; pip install a\"\n",
		"several lines":    "setup: |\n  API_KEY='Qq7$1'\n  export API_KEY\n  pip install a\n",
		"by its value":     "setup: export DB=postgres://a:Qq7x@db/x; pip install a\n",
		"after a version":  "setup: conda install \"python=3.12\"; export TOKEN=\"Qq7x\"; pip install a\n",
		"padding":          "setup: export TOKEN=Qq7x==Qq7 && pip install a\n",
		"overlapping":      "setup: export TOKEN=Qq7Zr1Tt HF_TOKEN=Qq7Zr1TtQq7 && pip install a\n",
		"also in env":      "env: {TOKEN: Qq7Zr1Tt5}\nsetup: export TOKEN=Qq7Zr1Tt6 && pip install a\n",
		"before a command": "setup: TOKEN=Qq7x pip install a\n",
	} {
		t.Run(name, func(t *testing.T) {
			source := []byte(setup + rest)
			shown, _ := RedactSecrets(source)
			if text := fmt.Sprint(string(shown), Differences(source, []byte(rest))); strings.Contains(text, "Qq7") {
				t.Errorf("the secret is shown:\n%s", text)
			}
			if hidden, err := Parse(shown, "a.yaml"); err != nil || len(hidden.SubmitErrors) == 0 {
				t.Errorf("want a file that can be read, but not submitted: %v\n%s", err, shown)
			}
			edit := strings.NewReplacer("install a", "install b").Replace
			restored := RestoreSecrets([]byte(edit(string(shown))), source)
			if differences := Differences([]byte(edit(string(source))), restored); len(differences) > 0 {
				t.Errorf("the restored file differs in %v:\n%s", differences, restored)
			}
		})
	}
}

func TestAValueThatEqualsASecretSurvivesAnEdit(t *testing.T) {
	const revision = "0123456789abcdef0123456789abcdef01234567"
	const file = "method: grid\ncommand: [train]\nsetup:\n  - export TEXT_KEY=sentence1 REV=" + revision + "\n  - git checkout " + revision +
		"\nparameters:\n  x: {values: [1, 2]}\n  column: {values: [sentence1, sentence2]}\n"
	shown, _ := RedactSecrets([]byte(file))
	edited := RestoreSecrets([]byte(strings.Replace(string(shown), "[1, 2]", "[1, 2, 3]", 1)), []byte(file))
	if text := string(edited); strings.Contains(text, "left out") || !strings.Contains(text, "[sentence1, sentence2]") || strings.Count(text, revision) != 2 {
		t.Errorf("the edited file is\n%s", text)
	}
	// A line that the user has changed cannot be restored, and must not run.
	edited = RestoreSecrets([]byte(strings.Replace(string(shown), "sentence2", "sentence3", 1)), []byte(file))
	s, err := Parse(edited, "s.yaml")
	if err != nil || len(s.SubmitErrors) != 1 || !strings.Contains(s.SubmitErrors[0].Message, "a secret in parameters was redacted") {
		t.Errorf("the file with a hidden parameter is not refused for that (%v)", err)
	}
}

func TestAReplacedSecretDoesNotReturn(t *testing.T) {
	before := []byte("setup:\r\n  - export HF_TOKEN=hf_oldoldoldold\r\n  - login --token hf_oldoldoldold\r\ndescription: hf_oldoldoldold\r\n")
	shown, _ := RedactSecrets(before)
	if got := string(RestoreSecrets(shown, before)); strings.Count(got, "hf_oldoldoldold") != 3 {
		t.Errorf("an unchanged file becomes\n%s", got)
	}
	edited := strings.Replace(string(shown), "(left out)", "hf_newnewnewnew", 1)
	if got := string(RestoreSecrets([]byte(edited), before)); got != edited {
		t.Errorf("a file with a new token becomes\n%s", got)
	}
}

func TestSetupWithoutSecretsStays(t *testing.T) {
	source := "setup: |\n  export HF_TOKEN=$(cat ~/.token) API_KEY=\"$MY_KEY\" MAX_TOKENS=4096\n\n  pip install secretstorage==3.3.1\n"
	if shown, names := RedactSecrets([]byte(source)); len(names) > 0 || string(shown) != source {
		t.Errorf("%q are left out", names)
	}
}

func TestAmbiguousSecretIsNotGuessed(t *testing.T) {
	before := []byte("setup: [TOKEN=first-one a, TOKEN=second-one b]\n")
	edited := "setup: [TOKEN=(left out) c]\n"
	if got := string(RestoreSecrets([]byte(edited), before)); got != edited {
		t.Errorf("got %q, want it unchanged", got)
	}
}

func TestCommandRefersToSecrets(t *testing.T) {
	secrets := SecretsIn([]byte("env: {DB: 'pg://a:Qq7@db/${sweep}', N: 4096}\nsetup: export TOKEN=Qq7Zr1Tt5\n"))
	got := secrets.HideInCommand([]string{"env", "DB=pg://a:Qq7@db/s", "N=4096", "t", "--login=Qq7Zr1Tt5"})
	if want := []string{"env", "DB=${envvar:DB}", "N=4096", "t", "--login=${envvar:TOKEN}"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
