package command

import (
	"strings"
	"testing"
)

func TestCredentialsByName(t *testing.T) {
	for want, names := range map[bool]string{
		true: `id_rsa keys/server.pem wandb.key prod.env kaggle.json token token.txt token.json hf_token.txt HF_TOKEN my_token.txt openai_key.txt
			secret.txt secrets.yaml secrets.prod.yaml prod_secrets.toml secrets.py client_secret_123.json credentials aws_credentials.csv
			rootkey.csv anna_accessKeys.csv api_key_openai.txt api_keys.py service-account.json db_password.txt kubeconfig`,
		false: `tokenizer.json tokenizer_config.json special_tokens_map.json added_tokens.json tokens.txt token.py token.h next_token.json
			loss_per_token.txt secret.png recovered_secret.csv secretion.csv secret_model.pkl access_token.pt cls_token answer_key.csv
			keys.json password_strength.csv id_rsa.pub environment.yaml env.py api_keypoints.json credentials.md`,
	} {
		for name := range strings.FieldsSeq(names) {
			if got := IsCredentialsFile(name, []byte("made up")); got != want {
				t.Errorf("%s: got %t, want %t", name, got, want)
			}
		}
	}
}

func TestCredentialsByContent(t *testing.T) {
	const key, certificate = "-----BEGIN PRIVATE KEY-----\nmadeUp\n", "-----BEGIN CERTIFICATE-----\nmadeUp\n"
	for _, c := range []struct {
		name, content string
		want          bool
	}{
		{"cluster-login", key, true},
		{"project-1234.json", `{"private_key": "-----BEGIN PRIVATE KEY-----\nmadeUp"}`, true},
		{"chain.pem", strings.Repeat(certificate, 200) + key, true},
		{"prod.env", "PASSWORD=madeUp\nCA=" + certificate, true},
		{"secrets.py", "# (do not share)\nKEY = 'made up'\n", true},
		{"ca.pem", certificate, false},
		{"signing.key", "-----BEGIN PUBLIC KEY-----\nmadeUp\n", false},
		{"notes.txt", "Never share your PRIVATE KEY.", false},
		{"markers.py", `HEADER = "-----BEGIN PRIVATE KEY-----\n"`, false},
		{"auth/credentials.py", "def load():\n    pass\n", false},
		{"secrets.py", "", false},
		{"passwords.txt", strings.Repeat("a dataset\n", MaxCredentialsSize), false},
	} {
		if got := IsCredentialsFile(c.name, []byte(c.content)); got != c.want {
			t.Errorf("%s with %.60q: got %t, want %t", c.name, c.content, got, c.want)
		}
	}
}
