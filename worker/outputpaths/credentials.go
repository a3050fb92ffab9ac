package outputpaths

import (
	"bytes"
	"os"
	"path/filepath"

	"swath/internal/lazyregexp"
)

// credentialName leaves out names that results also have, such as next_token.json, password_strength.csv and answer_key.csv.
var credentialName = lazyregexp.New(`(?i)(secret|api|access|private|root)[_-]?keys?($|[._-])|(passwords|secrets|credentials)[._-]|token(\.txt)?$|` +
	`(passw(or)?ds?|secrets?|credentials?|service[_-]?account|(^|hf|huggingface|github|wandb|api|access|auth)[_-]?token)(\.\w+)?$|` +
	`^(id_(rsa|dsa|ecdsa|ed25519)|client_secret|kaggle\.json|kubeconfig|_netrc)|\.(pem|key|p12|pfx|ppk|jks|keytab|kdbx|ovpn|env)$`)

// LooksLikeCredentials reports whether a file is small, and either is named like a key or a password, or has a private key.
func LooksLikeCredentials(path string) bool {
	const maxSize = 64 << 10
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() > maxSize || IsModel(path) {
		return false
	}
	return credentialName().MatchString(filepath.Base(path)) || bytes.Contains(readHead(path, 4096), []byte("PRIVATE KEY"))
}
