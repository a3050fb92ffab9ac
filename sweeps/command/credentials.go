package command

import (
	"path/filepath"
	"strings"

	"swath/internal/lazyregexp"
)

// CredentialsHint replaces the advice to list a file under `data`.
const CredentialsHint = "put credentials on the workers yourself, outside the project; list a file under `data` only if the coordinator may store it"

// MaxCredentialsSize is the size of the largest file that counts as credentials, in bytes.
const MaxCredentialsSize = 64 << 10

// The names leave out those that results and inputs also have, such as loss_per_token.txt, secret.png, answer_key.csv and token.py.
const (
	credentialPrefix = `(my|hf|hub|huggingface|git(hub|lab)?|gh|wandb|openai|aws|gcp|google|slack|telegram|discord|bot|db|app|client|api|access|auth|refresh)[_-]?`
	credentialStem   = `(.*(secret|api|access|private|root)[_-]?keys?|.*credentials|.*service[_-]?account|secrets|passwords)([._-].*)?|` +
		`(` + credentialPrefix + `)?(passw(or)?ds?|secrets?|credential|creds)|` + credentialPrefix + `(token|key)`
)

var (
	// textCredentialName matches a name without its extension, which must be that of textFormat.
	textCredentialName = lazyregexp.New(`(?i)^(` + credentialStem + `)$`)
	textFormat         = lazyregexp.New(`(?i)^(|\.(txt|json|ya?ml|toml|ini|cfg|conf|csv|xml|py|sh|r))$`)
	credentialName     = lazyregexp.New(`(?i)^(token(\.(txt|json|pickle))?|kaggle\.json|_netrc|id_(rsa|dsa|ecdsa|ed25519))$|^(client_secret|kubeconfig)|` +
		`secrets\.(json|ya?ml|toml)$|\.(pem|key|p12|pfx|ppk|jks|keytab|kdbx|ovpn|env)$`)

	// privateKey matches the beginning of a key, also inside a JSON string, but no mention of its header.
	privateKey   = lazyregexp.New(`PRIVATE KEY( BLOCK)?-----(\r?\n|\\r|\\n)+\s*[\w+/]`)
	publicKey    = lazyregexp.New(`-----BEGIN [A-Z ]*(CERTIFICATE|PUBLIC KEY)`)
	functionCall = lazyregexp.New(`(?m)^[^#\n]*\(`)
)

// IsNamedLikeCredentials reports whether a file, which need not exist, is named like a key or a password.
func IsNamedLikeCredentials(path string) bool {
	name, extension := filepath.Base(path), filepath.Ext(path)
	return credentialName().MatchString(name) || (textFormat().MatchString(extension) && textCredentialName().MatchString(strings.TrimSuffix(name, extension)))
}

// IsCredentialsFile reports whether a file is small, and either has a private key, or is named like a key or a password. It is the one rule
// for the backup, the stored text and the snapshot. A source file counts only if it calls and defines no function, because libraries have
// modules such as credentials.py.
func IsCredentialsFile(path string, content []byte) bool {
	if len(content) == 0 || len(content) > MaxCredentialsSize || (FileTypeOf(path) != FileType{} && functionCall().Match(content)) {
		return false
	}
	extension := filepath.Ext(path)
	isCertificate := (extension == ".pem" || extension == ".key") && publicKey().Match(content)
	return privateKey().Match(content) || (IsNamedLikeCredentials(path) && !isCertificate)
}
