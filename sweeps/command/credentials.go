package command

import (
	"path/filepath"

	"swath/internal/lazyregexp"
)

// CredentialsHint replaces the advice to list a file under `data`.
const CredentialsHint = "put credentials on the workers yourself, outside the project, because the coordinator stores a copy of `data`"

// credentialName leaves out names that results also have, such as next_token.json, password_strength.csv and answer_key.csv.
var credentialName = lazyregexp.New(`(?i)(secret|api|access|private|root)[_-]?keys?($|[._-])|(passwords|secrets|credentials)[._-]|token(\.txt)?$|` +
	`(passw(or)?ds?|secrets?|credentials?|service[_-]?account|(^|hf|huggingface|github|wandb|api|access|auth)[_-]?token)(\.\w+)?$|` +
	`^(id_(rsa|dsa|ecdsa|ed25519)|client_secret|kaggle\.json|kubeconfig|_netrc)|\.(pem|key|p12|pfx|ppk|jks|keytab|kdbx|ovpn|env)$`)

// IsNamedLikeCredentials reports whether a file, which need not exist, is named like a key or a password.
func IsNamedLikeCredentials(path string) bool {
	return credentialName().MatchString(filepath.Base(path))
}
