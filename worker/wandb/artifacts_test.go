package wandb

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"
)

// log logs a version of the artifact "model" with one file, as the client does, and returns the version's id.
func (c *client) log(digest, file, content string) string {
	c.t.Helper()
	text := func(v any) string {
		s, ok := v.(string)
		if !ok {
			c.t.Fatalf("the server's answer has %v, not a text", v)
		}
		return s
	}
	made := func(query, variables string, path ...string) any {
		c.t.Helper()
		return c.ask("mutation "+query+" ($input: X!) { x }", variables, append([]string{"data"}, path...)...)
	}
	id := text(made("CreateArtifact", `{"input": {"artifactCollectionName": "model", "artifactTypeName": "weights", "digest": "`+digest+
		`", "aliases": [{"alias": "`+digest+`"}]}}`, "createArtifact", "artifact", "id"))
	if made("CreateArtifact", `{"input": {"artifactCollectionName": "../model"}}`) != nil {
		c.t.Error("an artifact may lie outside the trial's")
	}
	edges, _ := made("CreateArtifactFiles", `{"input": {"artifactFiles": [{"artifactID": "`+id+`", "name": "`+file+`"}]}}`,
		"createArtifactFiles", "files", "edges").([]any)
	if len(edges) != 1 {
		c.t.Fatalf("%d places for one file", len(edges))
	}
	node, _ := edges[0].(map[string]any)["node"].(map[string]any)
	c.send(http.MethodPut, text(node["uploadUrl"]), content)
	manifest := text(made("UpdateArtifactManifest", `{"artifactManifestID": "`+id+`"}`, "updateArtifactManifest", "artifactManifest", "file", "uploadUrl"))
	c.send(http.MethodPut, manifest, `{"contents": {"`+file+`": {"birthArtifactID": "`+id+`"}, "first": {"birthArtifactID": "bW9kZWwvdjA="}}}`)
	if state := made("CommitArtifact", `{"artifactID": "`+id+`"}`, "commitArtifact", "artifact", "state"); state != "COMMITTED" {
		c.t.Errorf("the version is %v", state)
	}
	return id
}

// What a script logs is kept with the trial's artifacts, and the script can use it.
func TestArtifactsAreKept(t *testing.T) {
	s := newServer(t)
	c := newClient(t, s)
	first, second := c.log("d0", "first", "weights"), c.log("d1", "sub/a b?.pt", "more weights")
	if again := c.ask("mutation CreateArtifact { x }", `{"input": {"artifactCollectionName": "model", "digest": "d1"}}`,
		"data", "createArtifact", "artifact", "id"); again != second {
		t.Errorf("the same content is another version, %v", again)
	}
	for name, content := range map[string]string{"v0/first": "weights", "v1/first": "weights", "v1/sub/a b?.pt": "more weights"} {
		if got, err := os.ReadFile(filepath.Join(c.dir, "wandb", "artifacts", "model", name)); string(got) != content {
			t.Errorf("%s has %q, %v", name, got, err)
		}
	}
	s.Shutdown()
	next := &Server{AddressFile: s.AddressFile} // of the next agent
	t.Cleanup(next.Shutdown)
	if err := next.Adopt(Trial{Key: "s1-0-1", Dir: c.dir, Report: c.report}); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"model:latest": second, "mine/p/model:v0": first, "model:d0": first} {
		got := c.ask("query ArtifactMembershipByName { x }", `{"name": "`+name+`"}`, "data", "project", "artifactCollectionMembership", "artifact", "id")
		if got != want {
			t.Errorf("%s is %v, not %s", name, got, want)
		}
	}
	files, _ := c.ask("query GetArtifactMembershipFileUrls { x }", `{"collection": "model", "alias": "v1"}`,
		"data", "project", "artifactCollection", "artifactMembership", "files", "edges").([]any)
	if len(files) != 2 {
		t.Fatalf("the version has %v", files)
	}
	node, _ := files[1].(map[string]any)["node"].(map[string]any)
	url, _ := node["directUrl"].(string)
	if got := c.send(http.MethodGet, url, ""); string(got) != "more weights" {
		t.Errorf("the script gets %q", got)
	}
}

// What a script saves is a link in the run's directory. The file may be gone after the trial.
func TestSavedFilesAreKept(t *testing.T) {
	c := newClient(t, newServer(t))
	run := filepath.Join(c.dir, "wandb", "run-20260301_120000-r1")
	if err := os.MkdirAll(filepath.Join(run, "files"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(filepath.Join(t.TempDir(), "gone"), filepath.Join(run, "files", "last.pt")); err != nil {
		t.Skip(err)
	}
	places, _ := c.ask("mutation CreateRunFiles { x }", `{"run": "r1", "files": ["last.pt"]}`, "data", "createRunFiles", "files").([]any)
	url, _ := places[0].(map[string]any)["uploadUrl"].(string)
	c.send(http.MethodPut, url, "weights")
	if got, err := os.ReadFile(filepath.Join(run, "saved", "last.pt")); string(got) != "weights" {
		t.Errorf("kept is %q, %v", got, err)
	}
	files, _ := c.ask("query RunFiles { x }", `{"name": "r2", "fileNames": ["last.pt", "other.pt"]}`,
		"data", "project", "run", "files", "edges").([]any)
	if len(files) != 1 {
		t.Fatalf("restored can be %v", files)
	}
	node, _ := files[0].(map[string]any)["node"].(map[string]any)
	url, _ = node["url"].(string)
	if got := c.send(http.MethodGet, url, ""); string(got) != "weights" {
		t.Errorf("restored is %q", got)
	}
}
