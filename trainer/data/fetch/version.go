package fetch

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"

	"swath/internal/fileio"
)

// version is what a server said about the version of a file. It is stored beside the part. A later call then asks
// for the rest only if the file is still the same (If-Range).
type version struct {
	URL          string `json:"url"`
	ETag         string `json:"etag,omitempty"`
	LastModified string `json:"last_modified,omitempty"`
}

// ifRangeValue returns the value for If-Range. A weak ETag does not guarantee equal bytes, so it must not be used
// there (RFC 9110, section 13.1.5).
func (v version) ifRangeValue() string {
	if v.ETag != "" && !strings.HasPrefix(v.ETag, "W/") {
		return v.ETag
	}
	return v.LastModified
}

func (d *download) versionPath() string { return d.partPath() + ".json" }

// readVersion returns the stored version, or the zero value if it is missing or broken. That is safe, because the
// checksum decides in the end.
func (d *download) readVersion() (v version) {
	if fileio.ReadJSON(d.versionPath(), &v) != nil {
		return version{}
	}
	return v
}

func (d *download) writeVersion(response *http.Response) error {
	v := version{URL: d.url, ETag: response.Header.Get("ETag"), LastModified: response.Header.Get("Last-Modified")}
	text, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("save the version of the file: %w", err)
	}
	if err := os.WriteFile(d.versionPath(), append(text, '\n'), 0o644); err != nil {
		return fmt.Errorf("save the version of the file: %w", err)
	}
	return nil
}

// removeVersion removes the stored version. If that fails, the next download overwrites it.
func (d *download) removeVersion() { _ = os.Remove(d.versionPath()) }
