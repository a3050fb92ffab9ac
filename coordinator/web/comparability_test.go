package web_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
)

func TestComparability(t *testing.T) {
	server, _ := site(t)
	for name, source := range map[string]string{"same": file, "reversed": strings.Replace(file, "minimize", "maximize", 1)} {
		submission, err := json.Marshal(map[string]string{"source": source, "name": name})
		if err != nil {
			t.Fatal(err)
		}
		if status, body := call(t, server, http.MethodPost, "/api/sweeps", string(submission), nil); status != http.StatusOK {
			t.Fatalf("%s: %d %s", name, status, body)
		}
	}
	for _, c := range []struct {
		names  string
		status int
		want   string
	}{
		{"shapes", http.StatusOK, `{"reasons":[]}`},
		{"shapes,same", http.StatusOK, `{"reasons":[]}`},
		{"shapes,reversed,s1", http.StatusOK, `{"reasons":["The sweeps have different objectives: minimize loss in shapes, maximize loss in reversed."]}`},
		{"shapes,missing", http.StatusNotFound, "missing"},
	} {
		if status, body := call(t, server, http.MethodGet, "/api/sweeps/"+c.names+"/comparability", "", nil); status != c.status || !strings.Contains(string(body), c.want) {
			t.Errorf("%s: %d %s, want %d %s", c.names, status, body, c.status, c.want)
		}
	}
}
