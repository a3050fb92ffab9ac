package coordinator_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"swath/coordinator"
	"swath/coordinator/dispatch"
	"swath/coordinator/storetest"
	"swath/sweeps"
)

func TestOnlyTheOwnerAndAdminsGetTheRealCommand(t *testing.T) {
	sw := &sweeps.Sweep{By: "anna", Source: []byte("env: {HF_TOKEN: Qq7-new}"), Versions: []sweeps.Version{{Source: []byte("env: {API_KEY: Qq7-old}")}}}
	trial := &sweeps.Trial{
		Run:  &sweeps.Provenance{Command: []string{"env", "HF_TOKEN=Qq7-new", "train"}},
		Past: []sweeps.PastAttempt{{Run: &sweeps.Provenance{Env: []string{"API_KEY=Qq7-old"}}}},
	}
	server := coordinator.New(storetest.NewMem(), &storetest.MemMetrics{}, &storetest.MemLogs{}, coordinator.Config{})
	for _, c := range []struct {
		name string
		role sweeps.Role
		want int
	}{
		{"anna", sweeps.RoleViewer, 0},
		{"ben", sweeps.RoleResearcher, 0},
		{"anna", sweeps.RoleResearcher, 2},
		{"ben", sweeps.RoleAdmin, 2},
		{"", sweeps.RoleOwner, 2},
	} {
		shown := server.TrialForReader(coordinator.WithUser(t.Context(), c.name, c.role), sw, trial)
		if text := fmt.Sprint(shown.Run.Command, shown.Past[0].Run.Env); strings.Count(text, "Qq7") != c.want {
			t.Errorf("the %s %s gets %s, want %d secrets", c.role, c.name, text, c.want)
		}
	}
}

func TestAReusedTrialHidesTheSecretsOfItsOrigin(t *testing.T) {
	server := coordinator.New(storetest.NewMem(), &storetest.MemMetrics{}, &storetest.MemLogs{}, coordinator.Config{})
	trial := &sweeps.Trial{
		ReusedFrom: sweeps.Origin{AttemptRef: sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "removed"}, Attempt: 1}},
		Run:        &sweeps.Provenance{Command: []string{"env", "MY_KEY=Qq7-env", "train", "--password", "Qq7-option", "label_key=sentence1"}},
	}
	shown := server.TrialForReader(coordinator.WithUser(t.Context(), "ben", sweeps.RoleResearcher), &sweeps.Sweep{By: "ben"}, trial)
	const want = "env MY_KEY=${envvar:MY_KEY} train --password ${envvar:PASSWORD} label_key=sentence1"
	if got := strings.Join(shown.Run.Command, " "); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAWordAsAPasswordSpoilsNoResultOrScript(t *testing.T) {
	store := storetest.NewMem()
	sw := &sweeps.Sweep{ID: "s", Name: "s", Code: sweeps.Code{Sources: "text"}, Source: []byte("parameters: {backend: {values: [postgres, sqlite]}}")}
	text := sweeps.SourceText{ID: "text", Files: []sweeps.SourceFile{
		{Path: "train.py", Text: "password = None"},
		{Path: "config.yaml", Text: "password: password\ndb_password: postgres"},
		{Path: "params.json", Text: `{"api_key": "Qq7Zr1Tt5", "password": "learning"}`, Role: sweeps.FileOfProject},
	}}
	if err := errors.Join(store.Commit(dispatch.Changes{Sweeps: []*sweeps.Sweep{sw}}), store.PutSourceText(sw.ID, text)); err != nil {
		t.Fatal(err)
	}
	server := coordinator.New(store, &storetest.MemMetrics{}, &storetest.MemLogs{}, coordinator.Config{})
	if got := server.SecretsOf(sw).Hide("postgres learning Qq7Zr1Tt5"); got != "postgres learning (left out)" {
		t.Errorf("a result becomes %q", got)
	}
	files := server.SourceTextForReader(t.Context(), sw, text).Files
	if files[0].Text != "password = None" || strings.Contains(files[2].Text, "learning") {
		t.Errorf("the script becomes %q, and the config %q", files[0].Text, files[2].Text)
	}
}
