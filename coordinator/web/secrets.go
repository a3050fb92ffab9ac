package web

import (
	"encoding/json"
	"net/http"
	"strings"

	"swath/coordinator"
	"swath/sweeps"
	"swath/sweeps/command"
)

// The datasets and the event feeds have no secrets for anybody, because users share them. In other answers, writeJSON and writeError hide
// the secrets that the caller must not get.

// filteredResponse is the response to a request that names another user's sweeps.
type filteredResponse struct {
	http.ResponseWriter
	secrets command.Secrets
}

// Unwrap lets http.ResponseController reach the wrapped writer.
func (w filteredResponse) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// withSecretsToHide returns the response to a request. The handler reports sweeps that do not exist.
func withSecretsToHide(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) http.ResponseWriter {
	var secrets command.Secrets
	for name := range strings.FieldsFuncSeq(r.PathValue("sweep"), func(r rune) bool { return r == ',' }) {
		if sw, err := c.SweepRecord(sweeps.SweepID(name)); err == nil {
			secrets = append(secrets, c.SecretsToHide(r.Context(), sw)...)
		}
	}
	if len(secrets) == 0 {
		return w
	}
	return filteredResponse{w, secrets}
}

// secretsToHide returns the secrets that must not be in a response.
func secretsToHide(w http.ResponseWriter) command.Secrets {
	filtered, _ := w.(filteredResponse)
	return filtered.secrets
}

// marshalWithout encodes a value as JSON, without secrets.
func marshalWithout(v any, secrets command.Secrets) ([]byte, error) {
	b, err := json.Marshal(v)
	return secrets.HideInJSON(b), err
}
