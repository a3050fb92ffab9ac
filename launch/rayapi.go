package launch

import (
	"archive/zip"
	"bytes"
	"cmp"
	"compress/flate"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// RayAPI is a client of the REST API of a Ray cluster's dashboard.
type RayAPI struct {
	url    *url.URL
	header http.Header // of every request
}

// NewRayAPI returns a client for an address. It finds a missing address, the cluster's token and extra headers where Ray's own commands do.
func NewRayAPI(address string) (RayAPI, error) {
	address = cmp.Or(address, os.Getenv("RAY_API_SERVER_ADDRESS"), os.Getenv("RAY_ADDRESS"), "auto")
	if address == "auto" {
		address = "http://127.0.0.1:8265"
	}
	u, err := url.Parse(address)
	if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" {
		return RayAPI{}, fmt.Errorf("%q is not the URL of a Ray dashboard\nhint: pass a URL such as http://HEAD-NODE:8265", address)
	}
	token, err := rayToken()
	if err != nil {
		return RayAPI{}, fmt.Errorf("read the Ray token: %w", err)
	}
	header, err := rayHeader(strings.TrimSpace(token))
	return RayAPI{url: u, header: header}, err
}

// rayHeader returns the headers that authenticate a request. Proxies, such as the Kubernetes API server, use or remove Authorization,
// so Ray also accepts its token in X-Ray-Authorization. As in `ray job submit`, the user's headers take precedence.
func rayHeader(token string) (http.Header, error) {
	header := http.Header{}
	if token != "" {
		header.Set("Authorization", "Bearer "+token)
		header.Set("X-Ray-Authorization", "Bearer "+token)
	}
	var extra map[string]string
	if text := os.Getenv("RAY_JOB_HEADERS"); text != "" && json.Unmarshal([]byte(text), &extra) != nil {
		return nil, errors.New("RAY_JOB_HEADERS is not a JSON object of strings\nhint: use the form {\"NAME\": \"VALUE\"}")
	}
	for name, value := range extra {
		header.Set(name, value)
	}
	return header, nil
}

// checkRedirect keeps the credentials from other hosts, such as a proxy's login page. net/http does so only for standard headers.
func (r RayAPI) checkRedirect(req *http.Request, via []*http.Request) error {
	if len(via) >= 10 {
		return errors.New("too many redirects")
	}
	if req.URL.Hostname() != r.url.Hostname() {
		for name := range r.header {
			req.Header.Del(name)
		}
	}
	return nil
}

func rayToken() (string, error) {
	if strings.EqualFold(os.Getenv("RAY_AUTH_MODE"), "disabled") {
		return "", nil
	}
	if token := os.Getenv("RAY_AUTH_TOKEN"); token != "" {
		return token, nil
	}
	named := os.Getenv("RAY_AUTH_TOKEN_PATH")
	home, _ := os.UserHomeDir() // without one, there is no default file
	text, err := os.ReadFile(cmp.Or(named, filepath.Join(home, ".ray", "auth_token")))
	if named == "" && errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return string(text), err
}

var errRayNotFound = errors.New("404 Not Found")

// rayTimeout limits a request. The slowest one uploads the swath binary.
const rayTimeout = 5 * time.Minute

// call sends a request, and decodes the JSON response into result, unless that is nil.
func (r RayAPI) call(ctx context.Context, method, path string, body []byte, result any) error {
	ctx, cancel := context.WithTimeout(ctx, rayTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, strings.TrimSuffix(r.url.String(), "/")+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	if method == http.MethodPost {
		req.Header.Set("Content-Type", "application/json")
	}
	maps.Copy(req.Header, r.header)
	req.Host = cmp.Or(r.header.Get("Host"), req.Host) // net/http ignores this header
	at := r.url.Redacted()
	resp, err := (&http.Client{CheckRedirect: r.checkRedirect}).Do(req)
	if err != nil {
		return fmt.Errorf("cannot reach Ray at %s: %w\nhint: pass the URL of Ray's dashboard; from another machine, forward its port 8265",
			at, cmp.Or(errors.Unwrap(err), err))
	}
	defer func() { _ = resp.Body.Close() }() // it was only read
	text, err := io.ReadAll(resp.Body)
	switch code := resp.StatusCode; {
	case err != nil:
		return fmt.Errorf("read the response of Ray at %s: %w", at, err)
	case code == http.StatusUnauthorized, code == http.StatusForbidden:
		return fmt.Errorf("the Ray cluster at %s refused access (%s)\nhint: set RAY_AUTH_TOKEN to what `ray get-auth-token` prints on the head node, and pass a proxy's credentials in RAY_JOB_HEADERS", at, resp.Status)
	case code == http.StatusNotFound:
		return fmt.Errorf("%s%s: %w", at, path, errRayNotFound)
	case code != http.StatusOK: // the body is a Python traceback
		return fmt.Errorf("the Ray cluster at %s responded with %s: %.300s", at, resp.Status, lastNonblankLine(strings.Split(string(text), "\n")))
	case result != nil && json.Unmarshal(text, result) != nil:
		return fmt.Errorf("the response of %s is not from Ray's Jobs API\nhint: pass the URL of Ray's dashboard, whose default port is 8265", at)
	}
	return nil
}

// rayPackage is the name of a binary in the cluster's package store.
func rayPackage(p Program) string { return "_ray_pkg_swath" + p.digest + ".zip" }

// upload stores a binary in the cluster as a working directory with the file swath. Ray deletes packages that no job uses, so this
// precedes every submission. The check also keeps an existing package for ten more minutes.
func (r RayAPI) upload(ctx context.Context, p Program) error {
	path := "/api/packages/gcs/" + rayPackage(p)
	if err := r.call(ctx, http.MethodGet, path, nil, nil); !errors.Is(err, errRayNotFound) {
		return err
	}
	archive, err := zipProgram(p)
	if err != nil {
		return fmt.Errorf("pack the swath binary: %w", err)
	}
	return r.call(ctx, http.MethodPut, path, archive, nil)
}

func zipProgram(p Program) ([]byte, error) {
	binary, err := os.ReadFile(p.File)
	if err != nil {
		return nil, err
	}
	var archive bytes.Buffer
	z := zip.NewWriter(&archive)
	z.RegisterCompressor(zip.Deflate, func(w io.Writer) (io.WriteCloser, error) { return flate.NewWriter(w, flate.BestSpeed) })
	header := &zip.FileHeader{Name: "swath", Method: zip.Deflate}
	header.SetMode(0o755)
	w, err := z.CreateHeader(header)
	if err != nil {
		return nil, err
	}
	if _, err := w.Write(binary); err != nil {
		return nil, err
	}
	err = z.Close()
	return archive.Bytes(), err
}
