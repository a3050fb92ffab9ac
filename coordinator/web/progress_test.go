package web_test

import (
	"bufio"
	"encoding/json"
	"net/http"
	"strings"
	"testing"
)

// A page loads its columns until they have the revision of the stream, so the two must agree, even after the sweep has ended.
func TestStreamAndColumnsShareTheRevision(t *testing.T) {
	server, _ := site(t)
	submission, _ := json.Marshal(map[string]string{"source": file, "name": "second"})
	call(t, server, http.MethodPost, "/api/sweeps", string(submission), nil)
	for _, names := range []string{"shapes", "second,shapes"} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL+"/api/events?sweep="+names, nil)
		if err != nil {
			t.Fatal(err)
		}
		stream, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = stream.Body.Close() }() // nothing more is read
		lines := bufio.NewScanner(stream.Body)
		lines.Buffer(nil, 1<<20)
		type revised struct{ Revision json.RawMessage }
		awaitRevisionOfColumns := func() string {
			var header, event revised
			_, body := call(t, server, http.MethodGet, "/api/sweeps/"+names+"/columns", "", nil)
			numbers(t, body, &header)
			for string(event.Revision) != string(header.Revision) {
				if !lines.Scan() {
					t.Fatalf("the stream of %s ended without the revision %s", names, header.Revision)
				}
				_ = json.Unmarshal([]byte(strings.TrimPrefix(lines.Text(), "data: ")), &event) // other lines name events
			}
			return string(header.Revision)
		}
		before := awaitRevisionOfColumns()
		call(t, server, http.MethodPost, "/api/sweeps/shapes/tag", `{"indices": [1], "note": "`+names+`"}`, nil)
		if after := awaitRevisionOfColumns(); after == before {
			t.Errorf("a note left %s at the revision %s", names, before)
		}
	}
}
