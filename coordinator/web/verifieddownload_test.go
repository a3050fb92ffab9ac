package web

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"swath/coordinator/files"
)

func TestDownloadOfADamagedCheckpointNeverCompletes(t *testing.T) {
	good := strings.Repeat("weights", 40_000)
	digest := fmt.Sprintf("%x", sha256.Sum256([]byte(good)))
	for _, stored := range []string{good, "W" + good[1:], good[:len(good)-1] + "S", good[:1000]} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			read := func(offset int64, limit int) ([]byte, error) {
				return []byte(stored[min(int(offset), len(stored)):min(int(offset)+limit, len(stored))]), nil
			}
			w.Header().Set("Content-Type", "application/x-tar")
			if err := serveVerified(w, r, read, int64(len(good)), digest); err != nil {
				writeError(w, httpStatusOf(err), messageWithoutClass(err))
			}
		}))
		for ranges, want := range map[string]string{"": good, "bytes=100-": good[100:], "bytes=-1": "s", "bytes=7-13": "weights", "bytes=70-76,0-2": "weights"} {
			req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL, nil)
			req.Header.Set("Range", ranges)
			resp, err := server.Client().Do(req)
			if err != nil {
				t.Fatal(err)
			}
			body, err := io.ReadAll(resp.Body)
			resp.Body.Close()
			if complete := err == nil && resp.StatusCode < 300; complete != (stored == good) || complete && !strings.Contains(string(body), want) {
				t.Errorf("intact %v, range %q: status %d, %d bytes, %v", stored == good, ranges, resp.StatusCode, len(body), err)
			}
		}
		server.Close()
	}
	if got := httpStatusOf(files.ErrUnreachable); got != http.StatusServiceUnavailable {
		t.Errorf("an unreadable shared directory gives status %d", got)
	}
}
