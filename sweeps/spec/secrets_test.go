package spec

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
	"swath/sweeps/command"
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
			shown := RedactSecrets(source)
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
			if len(after.SubmitErrors) == 0 {
				t.Errorf("the hidden file can be submitted:\n%s", shown)
			}
			again := RestoreSecrets([]byte(strings.Replace(string(shown), "[1, 2]", "[1, 3]", 1)), &sweeps.Sweep{Source: source})
			restored, err := Parse(again, "a.yaml")
			if err != nil || fmt.Sprint(restored.Env) != fmt.Sprint(before.Env) || len(restored.SubmitErrors) > 0 {
				t.Errorf("env is %v again, %v\n%s", restored.Env, err, again)
			}
			for _, d := range slices.Concat(Differences(source, []byte(rest)), Differences(source, []byte("env: {TOKEN: hf_Qq7Zr1Tt5, DB_PASSWORD: hf_Qqa}\n"+rest))) {
				if strings.Contains(d.OldValue+d.NewValue, "hf_Qq") {
					t.Errorf("the differences have a key: %v", d)
				}
			}
		})
	}
}

func TestOtherVariablesStay(t *testing.T) {
	source := "env: {TOKENIZERS_PARALLELISM: 'false', MAX_TOKENS: 4096, CUDA_VISIBLE_DEVICES: 0, DATA: /data/imagenet2012/train, HF_TOKEN: '${envvar:HF_TOKEN}', PASS: 2,\n  PYTORCH_CUDA_ALLOC_CONF: 'expandable_segments:True', MASTER: 'tcp://host:29500', RUN_ID: 2026-12-22_resnet50_long_training_of_the_lab}\n"
	if shown := string(ownersView([]byte(source))); shown != source {
		t.Errorf("the file becomes\n%s", shown)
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
			shown := ownersView(source)
			if text := fmt.Sprint(string(shown), Differences(source, []byte(rest))); strings.Contains(text, "Qq7") {
				t.Errorf("the secret is shown:\n%s", text)
			}
			if hidden, err := Parse(shown, "a.yaml"); err != nil || len(hidden.SubmitErrors) == 0 {
				t.Errorf("want a file that can be read, but not submitted: %v\n%s", err, shown)
			}
			edit := strings.NewReplacer("install a", "install b").Replace
			restored := RestoreSecrets([]byte(edit(string(shown))), &sweeps.Sweep{Source: source})
			if differences := Differences([]byte(edit(string(source))), restored); len(differences) > 0 {
				t.Errorf("the restored file differs in %v:\n%s", differences, restored)
			}
		})
	}
}

func TestAValueThatEqualsASecretSurvivesAnEdit(t *testing.T) {
	const revision = "0123456789abcdef0123456789abcdef01234567"
	const file = "method: grid\ncommand: [train]\nsetup:\n  - export TEXT_PASS=sentence1 REV=" + revision + "\n  - git checkout " + revision +
		"\nparameters:\n  x: {values: [1, 2]}\n  column: {values: [sentence1, sentence2]}\n"
	shown := ownersView([]byte(file))
	edited := RestoreSecrets([]byte(strings.Replace(string(shown), "[1, 2]", "[1, 2, 3]", 1)), &sweeps.Sweep{Source: []byte(file)})
	if text := string(edited); strings.Contains(text, "left out") || !strings.Contains(text, "[sentence1, sentence2]") || strings.Count(text, revision) != 2 {
		t.Errorf("the edited file is\n%s", text)
	}
}

func TestAReplacedSecretDoesNotReturn(t *testing.T) {
	before := []byte("setup:\r\n  - export HF_TOKEN=hf_oldoldoldold\r\n  - fetch hf_oldoldoldold\r\ndescription: hf_oldoldoldold\r\n")
	shown := ownersView(before)
	if got := string(RestoreSecrets(shown, &sweeps.Sweep{Source: before})); strings.Count(got, "hf_oldoldoldold") != 3 {
		t.Errorf("an unchanged file becomes\n%s", got)
	}
	edited := strings.Replace(string(shown), "(left out)", "hf_newnewnewnew", 1)
	if got := string(RestoreSecrets([]byte(edited), &sweeps.Sweep{Source: before})); got != edited {
		t.Errorf("a file with a new token becomes\n%s", got)
	}
}

func TestSetupWithoutSecretsStays(t *testing.T) {
	source := "setup: |\n  export HF_TOKEN=$(cat ~/.token) API_KEY=\"$MY_KEY\" MAX_TOKENS=4096\n\n  pip install secretstorage==3.3.1\n"
	if shown := string(ownersView([]byte(source))); shown != source {
		t.Errorf("the file becomes\n%s", shown)
	}
}

func TestAmbiguousSecretIsNotGuessed(t *testing.T) {
	before := []byte("setup: [TOKEN=first-one a, TOKEN=second-one b]\n")
	edited := "setup: [TOKEN=(left out) c]\n"
	if got := string(RestoreSecrets([]byte(edited), &sweeps.Sweep{Source: before})); got != edited {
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

// Each secret contains Qq7.
var secretForms = map[string]string{
	"a token":             "hf_Qq7aaaaaaaaaaaaaaaaaaaaaaaaaaaaaa",
	"a key with dashes":   "sk-proj-Qq7aaaaaaaaaaaaaaaaaaaaaaa_b-c",
	"a password in a URL": "git+https://anna:Qq7x@git.example.org/lab/tools.git",
	"a password with @":   "postgres://anna:Qq7@Qq7@db/runs",
	"a token as the user": "https://Qq7aaaaaaaaaaaaaaaaaaaaaaa@errors.example.org/1",
	"a query":             "https://data.example.org/set.tar?v=2&access_token=Qq7x",
	"a signed URL":        "https://data.example.org/set.tar?X-Amz-Signature=Qq7x",
	"a connection string": "AccountName=lab;AccountKey=Qq7x/Qq7+==;EndpointSuffix=example.org",
	"a webhook":           "https://hooks.slack.com/services/T0/B0/Qq7x",
	"a login":             "wandb login --relogin Qq7x",
	"a login with option": "docker login -u anna -p Qq7x registry",
	"a piped login":       "echo Qq7x | docker login -u anna --password-stdin",
	"a user of curl":      "curl -s -u anna:Qq7x https://example.org",
	"a line of netrc":     "echo machine example.org login anna password Qq7x",
	"a header":            "Authorization: Bearer Qq7aaaaaaaaaaaaaaaaaaaaaaa",
}

func TestEveryFormIsHiddenInEveryPlaceAndRestored(t *testing.T) {
	for place, file := range map[string]string{
		"env":       "command: [t]\nparameters: {lr: {values: [1, 2]}}\nenv: {A: 'SECRET'}\n",
		"setup":     "command: [t]\nparameters: {lr: {values: [1, 2]}}\nsetup: |\n  pip install a\n  SECRET\n",
		"command":   "command: [t, --a, 'SECRET']\nparameters: {lr: {values: [1, 2]}}\n",
		"constant":  "command: [t]\nparameters: {lr: {values: [1, 2]}, a: {value: 'SECRET'}}\n",
		"nested":    "command: [t]\nparameters: {lr: {values: [1, 2]}, a: {parameters: {b: {value: ['SECRET']}}}}\n",
		"varied":    "command: [t]\nparameters: {lr: {values: [1, 2]}, a: {values: ['SECRET', b]}}\n",
		"a comment": "command: [t]\nparameters: {lr: {values: [1, 2]}}\nenv: {TOKEN: Qq7x}\n# SECRET\n",
	} {
		for form, secret := range secretForms {
			t.Run(form+" in "+place, func(t *testing.T) {
				checkHiddenAndRestored(t, strings.Replace(file, "SECRET", secret, 1))
			})
		}
	}
}

func TestUnambiguousNamesAreHiddenAndRestored(t *testing.T) {
	for _, file := range []string{
		"command: [t, --hub_token, Qq7x]\nparameters: {lr: {values: [1, 2]}}\n",
		"command: [t, --db-password=Qq7x, wandb.api_key=Qq7y]\nparameters: {lr: {values: [1, 2]}}\n",
		"command: [sh, -c, 't --password Qq7x --token \"Qq7aaaaaaaaaaaaaaaaa\"']\nparameters: {lr: {values: [1, 2]}}\n",
		"command: [t]\nparameters: {lr: {values: [1, 2]}, password: {value: Qq7x}, apiKey: {values: [Qq7y]}}\n",
		"command: [t, --token=Qq7fLq8Zr1T]\nparameters: {lr: {values: [1, 2]}}\n# MY_TOKEN: abcdQq7aa88bb\n",
		"command: [t]\nparameters: {lr: {values: [1, 2]}}\nsetup: fetch --api-key Qq7x\n",
		"command: [sh, -c, 'export DB_PASS=Qq7x SLACK_TOKEN=Qq7y; t --db_pass Qq7z --smtp-pw=Qq7w']\nparameters: {lr: {values: [1, 2]}}\n",
		"command: [t, --comet_key, Qq7Zr1Tt5Vv9, wandb.key=Qq7Zr1Tt5Ww8]\nparameters: {lr: {values: [1, 2]}}\n",
		"command: [t]\nparameters: {lr: {values: [1, 2]}, api_key: {values: [Qq7x, Qq7y]}, dbPass: {values: [Qq7Zr1Tt5, Qq7Zr1Tt6]}}\n",
	} {
		checkHiddenAndRestored(t, file)
	}
}

func checkHiddenAndRestored(t *testing.T, file string) {
	t.Helper()
	source := []byte("method: grid\nmetric: {name: loss}\n" + file)
	shown := ownersView(source)
	if text := fmt.Sprint(string(shown), Differences(source, nil)); strings.Contains(text, "Qq7") {
		t.Errorf("the secret is shown:\n%s", text)
	}
	if again := ownersView(shown); string(again) != string(shown) {
		t.Errorf("hiding again changes\n%s\nto\n%s", shown, again)
	}
	if hidden, err := Parse(shown, "a.yaml"); err != nil || len(hidden.SubmitErrors) == 0 {
		t.Errorf("want a file that can be read, but not submitted: %v\n%s", err, shown)
	}
	edit := strings.NewReplacer("[1, 2]", "[1, 3]", "install a", "install b").Replace
	restored := RestoreSecrets([]byte(edit(string(shown))), &sweeps.Sweep{Source: source})
	if len(Differences([]byte(edit(string(source))), restored)) > 0 || strings.Contains(string(restored), "left out") {
		t.Errorf("the restored file is\n%s", restored)
	}
}

func TestHyperparametersStayVisible(t *testing.T) {
	const source = `# Run wandb login first, and see https://example.org/a?key=lr&page=2.
command: [t, --eos_token, "</s>", --label_key, sentence1, --api_key_file, keys.txt, --low_pass, "4000", --token, word]
setup:
  - git checkout 0123456789abcdef0123456789abcdef01234567
  - pip install git+ssh://git@example.org/a.git && wandb login $KEY
parameters:
  pad_token: {value: "<|endoftext|>"}
  revision: {value: 0123456789abcdef0123456789abcdef01234567}
  use_auth_token: {value: true}
  hf_token: {value: None}
  token: {value: cls_layer12}
  pwd: {value: /data/project2}
  model: {values: [hf_transformers_baseline_model, sk-learn-random-forest-classifier, task-abcdefghijklmnopqrstuvwxyz]}
  forward_pass: {values: [single, training]}
  batch_key: {value: sample_id2}
  secondPass: {value: greedy}
  opt_pass: {values: [inline, unroll]}
  cache_key: {values: [bs32lr3e4, bs64lr1e3]}
  secret: {value: data/secret.png}
`
	if shown := string(ownersView([]byte(source))); shown != source {
		t.Errorf("the file becomes\n%s", shown)
	}
}

func TestOnlyLiteralKeysAreHiddenInCode(t *testing.T) {
	const code = `os.environ["WANDB_API_KEY"] = "0a1bQq7d3e4f5a6b"
export DB_PASSWORD=abcdQq7x9yz
p.add_argument("--comet_api_key", default="abcdQq7x8yz")
wandb.login(key="Qq7aaaaaaaaaaaaaaaaaaaaaaa")
`
	const plain = `client = Client(api_key=load_v2key(), password=password, pad_token="<extra_id_0>")
API_KEY = os.environ["API_KEY"]  # Bearer authentication
MASK_TOKEN = "item2vec_mask"
url = f"postgres://{user}:{password}@db"
`
	secrets := command.SecretsInCode(code + plain + "# as in postgres://user:password@db")
	if shown := secrets.Hide(code + plain); strings.Contains(shown, "Qq7") || !strings.HasSuffix(shown, plain) {
		t.Errorf("the code becomes\n%s", shown)
	}
}

const variedSecrets = `method: grid
command: [t]
metric: {name: val_loss}
env: {MONITOR_KEY: val_loss}
parameters:
  db: {values: ['pg://a:Qq7x@db', 'pg://a:Qq7y@db']}
  hub_token: {value: Qq7z}
`

func TestVariedSecretsStayDistinguishable(t *testing.T) {
	shown := string(ownersView([]byte(variedSecrets)))
	if !strings.Contains(shown, "['pg://a:(left out 1)@db', 'pg://a:(left out 2)@db']") || !strings.Contains(shown, "{name: val_loss}") {
		t.Errorf("the file becomes\n%s", shown)
	}
	edited := strings.Replace(shown, "'pg://a:(left out 1)@db', ", "", 1)
	if got := string(RestoreSecrets([]byte(edited), &sweeps.Sweep{Source: []byte(variedSecrets)})); !strings.Contains(got, "['pg://a:Qq7y@db']") {
		t.Errorf("without its first value, the file becomes\n%s", got)
	}

	// The user edits the same displayed file twice.
	sw := &sweeps.Sweep{Source: []byte(variedSecrets)}
	edited = strings.Replace(shown, "values: [", "values: ['pg://a:Qq7new@db', ", 1)
	for range 2 {
		sw.AddFileVersion(RestoreSecrets([]byte(edited), sw), "a.yaml", time.Time{})
		if !strings.Contains(string(sw.Source), "['pg://a:Qq7new@db', 'pg://a:Qq7x@db', 'pg://a:Qq7y@db']") {
			t.Errorf("with a new first value, the file becomes\n%s", sw.Source)
		}
	}
}

func TestFinalModelOfAColleagueGetsTheUsersSecrets(t *testing.T) {
	theirs := SecretsIn([]byte(variedSecrets)).HideInParams(sweeps.Params{"db": "pg://a:Qq7y@db", "hub_token": "Qq7z"})
	own := strings.ReplaceAll(variedSecrets, "Qq7", "own")
	final, err := FinalModelFile([]byte(strings.Replace(own, "ownx@db", "ownx@other", 1)), "a.yaml", theirs, nil)
	if text := string(final); err != nil || !strings.Contains(text, "pg://a:owny@db") || !strings.Contains(text, "ownz") {
		t.Errorf("the file is\n%s (%v)", text, err)
	}
	final, err = FinalModelFile([]byte(own), "a.yaml", theirs, nil)
	if err != nil || !strings.Contains(string(final), "(left out 2)") {
		t.Errorf("with values that differ only in their secrets, the file is\n%s (%v)", final, err)
	}
}

func ownersView(source []byte) []byte { return HideInFile(source, SecretsIn(source)) }
