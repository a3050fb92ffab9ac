package spec

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"swath/internal/shell"
	"swath/sweeps"
	"swath/sweeps/command"
)

const privateFile = `method: grid
command: [t]
metric: {name: val_loss}
env:
  # PG_CONN: "host=old password=earlier"
  PG_CONN: "host=db password=correct horse"  # was: stable
  MODEL: &m bert-base-uncased
  MODE: fast
  THREADS: 4
  QUIET: true
  PIN_PASSWORD: 4711
  FROM_SHELL: ${envvar:MINE}
setup:
  - 'curl -H "X-API-Key: Qq7Zr1Tt5Vv9" https://example.org/a'
#  - sshpass -p battery ssh
  - make
# - an earlier command

# the search
parameters:
  lr: {values: [1, 2]}
  model: {value: *m}
`

func TestOthersGetOnlyTheNamesOfVariables(t *testing.T) {
	const want = `method: grid
command: [t]
metric: {name: val_loss}
env:

  PG_CONN: "(left out)"
  MODEL: &m bert-base-uncased
  MODE: "(left out)"
  THREADS: 4
  QUIET: true
  PIN_PASSWORD: "(left out)"
  FROM_SHELL: ${envvar:MINE}
setup:
  - '(left out)'

  - "(left out)"


# the search
parameters:
  lr: {values: [1, 2]}
  model: {value: *m}
`
	shown := RedactSecrets([]byte(privateFile))
	if string(shown) != want || string(RedactSecrets(shown)) != want {
		t.Errorf("others get\n%s", shown)
	}
	if s, err := Parse(shown, "a.yaml"); err != nil || !strings.Contains(fmt.Sprint(s.SubmitErrors), "env.MODE") || !strings.Contains(fmt.Sprint(s.SubmitErrors), "in setup") {
		t.Errorf("want a refusal that says what to fill in: %v, %v", s, err)
	}
	if own := string(ownersView([]byte(privateFile))); !strings.Contains(own, "MODE: fast") || !strings.Contains(own, "X-API-Key: Qq7") || strings.Contains(own, "4711") {
		t.Errorf("the owner gets\n%s", own)
	}
	for _, d := range Differences([]byte(privateFile), []byte("env: {MODE: slow, THREADS: 8}\nsetup: cmake")) {
		d = d.ForOthers()
		if text := d.OldValue + d.NewValue; strings.Contains(text, "fast") || strings.Contains(text, "make") || (d.Key == "env.THREADS" && text != "48") {
			t.Errorf("others get the difference %v", d)
		}
	}
}

func TestARedactedSetupIsRestoredOnlyIfItIsUnambiguous(t *testing.T) {
	for setup, isRestored := range map[string]bool{"|\n  make\n  hf_Qq7aaaaaaaaaaaaaaaaaaaaaaaaaaaaaa": true, "[make, cmake]": false} {
		source := []byte("env: {A: b}\nsetup: " + setup + "\n")
		restored := RestoreSecrets(RedactSecrets(source), &sweeps.Sweep{Source: source})
		if (len(Differences(source, restored)) == 0) != isRestored || command.HasPlaceholder(string(restored)) == isRestored {
			t.Errorf("the file becomes\n%s", restored)
		}
	}
}

func TestEachKindOfTextLosesWhatItMust(t *testing.T) {
	secrets := SecretsIn([]byte(`env: {AUTH_MODE: standard, DB_PASS: training, FORWARD_PASS: backward, LOGIN: "{\"u\":\"a:tulip-garden\"}", MODEL: bert-base-uncased, CLASS: GPT2LMHeadModel, DATA: /data/set2/train,
  MAPS_ID: Qq7Zr1Tt5, DB_PASSWORD: 471108, EOS_TOKEN: <|endoftext|>, CACHE_KEY: Ww8Xy2Uu6Ii3, HF_TOKEN: Ee4Rr5Tt6}
setup: [make, 'pip install a && mysql -pYy3Kk9Ll0', sshpass -p hunter22 true]
parameters: {db_pass: {value: hunter2}}
`)).WithForms()
	const never = command.InFreeText + 1
	for text, from := range map[string]command.Scope{
		"standard_v2": never, "standard": never, "training_loss": never, "0.471108": never, "/data/set2/train": never, "make": never, "backward": never,
		"hf_" + strings.Repeat("aB3x", 8): command.InResults, "Ee4Rr5Tt6": command.InResults,
		"training": command.InOwnersView, "Ww8Xy2Uu6Ii3": command.InOwnersView,
		"Qq7Zr1Tt5": command.InFiles, "471108": command.InFiles, "Yy3Kk9Ll0": command.InFiles, "+ make": command.InFiles,
		"exit code 1: sshpass -p hunter22 true": command.InFiles, "a command (make)": command.InFiles,
		"bert-base-uncased": command.InFreeText, "GPT2LMHeadModel": command.InFreeText, "<|endoftext|>": command.InFreeText,
		"hunter22": command.InFreeText, "tulip-garden": command.InFreeText, "hunter2": command.InFiles, "pip install a": command.InFreeText,
	} {
		for scope := range never {
			if shown := secrets.For(scope).Hide(" " + text); (shown != " "+text) != (scope >= from) {
				t.Errorf("in scope %d, %q becomes %q", scope, text, shown)
			}
		}
	}
	if got := string(secrets.HideInJSON([]byte(`{"bert-base-uncased":"no bert-base-uncased here"}`))); got != `{"bert-base-uncased":"no (left out) here"}` {
		t.Errorf("an answer becomes %s", got)
	}
}

func TestPrivateTextIsHiddenHoweverItIsEscapedOrCut(t *testing.T) {
	for _, value := range []string{`zq"x'k\j$wé😀v`, "zq xk\njw vq\n", "zqx/kjw+vq==", "zq7xk1jw5vq9"} {
		quoted, err := json.Marshal(value)
		if err != nil {
			t.Fatal(err)
		}
		secrets := SecretsIn(fmt.Appendf(nil, "env: {A: %s}", quoted))
		twice, _ := json.Marshal(string(quoted))
		for _, printed := range []string{
			value, string(quoted), string(twice), fmt.Sprintf("%+q", value), shell.Quote(value), strings.ReplaceAll(url.QueryEscape(value), "+", "%20"),
			strings.NewReplacer("é", `\u00e9`, "😀", `\ud83d\ude00`, "/", `\/`).Replace(string(quoted)),
			strings.NewReplacer(`\`, `\\`, "'", `\'`, "\n", `\n`).Replace(value), "'" + strings.ReplaceAll(value, "'", `'"'"'`) + "'",
			value[:7] + "…", "a … " + strings.TrimSpace(value)[4:], "…" + strings.TrimSpace(value)[4:],
		} {
			if shown := secrets.Hide("a: " + printed + ", b"); strings.ContainsAny(shown, "zqxkjwv") || !strings.HasSuffix(shown, ", b") {
				t.Errorf("%q becomes %q", printed, shown)
			}
		}
	}
}

func TestSecretIsHiddenWhereverAStreamIsCut(t *testing.T) {
	const key = "-----BEGIN PRIVATE KEY-----\nMIIEvQIBADANBgkqhkiG9w0BAQEFAASCBKcw\nggSjAgEAAoIBAQC7\n-----END PRIVATE KEY-----\n"
	log := "token=Qq7Zr1Tt5Q and hf_" + strings.Repeat("aB3x", 8) + "\n" + key + "loading shard 0 of the data on the first device\nQq"
	secrets := SecretsIn([]byte("env: {A: Qq7Zr1Tt5Q}")).WithForms()
	for _, padding := range []string{"", strings.Repeat("-", 16<<10-20)} { // a long line is not held back whole
		log := strings.Replace(log, "\n", " "+padding+"\n", 1)
		for cut := range 250 {
			cut = len(log) - min(cut, len(log))
			first, heldBack := secrets.HideInStream([]byte(log[:cut]))
			second, heldBack := secrets.HideInStream(append(heldBack, log[cut:]...))
			if got := string(first) + string(second) + string(heldBack); got != secrets.Hide(log) || strings.Count(got, "(left out)") != 3 {
				t.Fatalf("cut at %d, the log becomes %q", cut, strings.ReplaceAll(got, "--", ""))
			}
		}
	}
}

func TestAnExtensionsSecretIsKnown(t *testing.T) {
	sw := &sweeps.Sweep{Source: []byte("parameters: {api_key: {value: firstkey}, password: {value: 123456}}")}
	first := sweeps.Params{"api_key": "firstkey", "password": int64(123456), "n": int64(123456)}
	added := &sweeps.Trial{Params: sweeps.Params{"api_key": "secondkey", "password": int64(123456), "db": map[string]any{"password": "thirdkey"}}}
	secrets := SecretsOf(sw, nil, added)
	got := string(secrets.HideInParams(first).JSON()) + string(secrets.HideInParams(added.Params).JSON())
	const want = `{"api_key":"(left out)","n":123456,"password":"(left out)"}{"api_key":"(left out 1)","db":{"password":"(left out 2)"},"password":"(left out)"}`
	if got != want {
		t.Errorf("others get %s", got)
	}
}

func TestAPrivateKeySurvivesAnEdit(t *testing.T) {
	source := []byte("env:\n  K: |\n    -----BEGIN PRIVATE KEY-----\n    MIIEvQIBADANBgkqhkiG9w0BAQEFAASCBKcw\n    ggSjAgEAAoIBAQC7\n    -----END PRIVATE KEY-----\n")
	shown := ownersView(source)
	if restored := RestoreSecrets(shown, &sweeps.Sweep{Source: source}); strings.Contains(string(shown), "MIIE") || len(Differences(source, restored)) > 0 {
		t.Errorf("the file is shown as\n%s\nand restored as\n%s", shown, restored)
	}
}

func TestAllLinesOfASetupAreHiddenInALog(t *testing.T) {
	const rest = "cat >n <<EOF\nmachine example.org login anna password Qq7x\nEOF"
	secrets := SecretsIn(fmt.Appendf(nil, "setup: %q", "export A=1\n"+rest+"\n"))
	log := "+ export A=1\n+ " + secrets.For(command.InOwnersView).Hide(rest) + "\nstarting\n"
	if got := secrets.Hide(log); got != "+ (left out)\n+ (left out)\nstarting\n" {
		t.Errorf("the log becomes %q", got)
	}
}
