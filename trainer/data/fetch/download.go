package fetch

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"time"

	"swath/internal/fileio"
	"swath/internal/plural"
)

const (
	maxAttempts    = 5 // the limit of attempts in a row that bring no new byte
	defaultPause   = time.Second
	maxPause       = 30 * time.Second
	defaultSilence = time.Minute
	reservedBytes  = 16 << 20 // bytes that a download leaves free on the disk
)

// download fetches one file. It writes to the part, a file with the suffix .part, from which a later call can resume. The part gets the
// final name once its checksum is verified.
type download struct {
	url, path string // path is the final name
	file      file
	client    *http.Client
	pause     time.Duration
	silence   time.Duration
	progress  *progressTracker
	space     func(dir string) (free, total int64, known bool)

	part          *os.File
	partBytes     int64 // bytes in the part
	total         int64 // according to the server; -1 while unknown
	receivedBytes int64 // bytes received over the network
	resumedBytes  int64 // bytes of the part that an earlier call had left and this call keeps
}

func newDownload(from, path string, f file, opts Options, progress *progressTracker) *download {
	d := &download{
		url: from, path: path, file: f,
		client:   cmp.Or(opts.Client, &http.Client{}),
		pause:    cmp.Or(opts.Pause, defaultPause),
		silence:  cmp.Or(opts.Silence, defaultSilence),
		progress: progress, space: opts.Space, total: -1,
	}
	if d.space == nil {
		d.space = func(string) (free, total int64, known bool) { return 0, 0, false }
	}
	return d
}

func (d *download) partPath() string { return d.path + ".part" }

// permanentError marks an error that a retry would meet again.
type permanentError struct{ error }

func (p permanentError) Unwrap() error { return p.error }

// retryAfterError is an error with the time that the server asks to wait before the next attempt.
type retryAfterError struct {
	error
	wait time.Duration
}

func (r retryAfterError) Unwrap() error { return r.error }

// run downloads the file, verifies it and gives it its final name.
func (d *download) run(ctx context.Context) (err error) {
	if err := d.openPart(); err != nil {
		if errors.Is(err, errFetched) {
			return nil
		}
		return err
	}
	defer func() {
		// verifyAndRename has synced the part, so an error from Close would add no information.
		_ = d.part.Close()
	}()
	if err := d.transferWithRetries(ctx); err != nil {
		return err
	}
	return d.verifyAndRename()
}

// openPart opens the part that an earlier call left, and locks it against a second fetch of the same file.
func (d *download) openPart() error {
	for {
		f, err := os.OpenFile(d.partPath(), os.O_RDWR|os.O_CREATE, 0o644)
		if err != nil {
			return fmt.Errorf("open the part file: %w", err)
		}
		if err := fileio.TryLock(f); errors.Is(err, fileio.ErrLocked) { // a file system without locks must not prevent the download
			_ = f.Close() // nothing was written
			return fmt.Errorf("another fetch seems to be writing %s (%w); hint: wait for it to finish", d.partPath(), err)
		}
		opened, err := f.Stat()
		if err != nil {
			_ = f.Close() // nothing was written
			return err
		}
		// Another fetch may have held the lock and renamed the file meanwhile. Then f is the final file, and must
		// not be written to.
		if atPath, err := os.Stat(d.partPath()); err != nil || !os.SameFile(opened, atPath) {
			_ = f.Close() // nothing was written
			switch present, err := d.isComplete(); {
			case err != nil:
				return err
			case present:
				return errFetched
			}
			continue
		}
		d.part, d.partBytes = f, opened.Size()
		if size := d.file.bytes; size > 0 && d.partBytes > size { // not a part of this file
			return d.truncatePart()
		}
		d.resumedBytes = d.partBytes
		return nil
	}
}

// errFetched says that another process has completed the same download meanwhile.
var errFetched = errors.New("another fetch has downloaded the file")

// transferWithRetries makes attempts until the part is complete, with back-off between them.
func (d *download) transferWithRetries(ctx context.Context) error {
	if d.partBytes > 0 && d.partBytes == d.file.bytes {
		return nil // an earlier call was stopped just before it verified the part
	}
	backoff := d.pause
	maxPartBytes := d.partBytes
	for failures := 0; ; {
		err := d.requestMissingBytes(ctx)
		if err == nil {
			return nil
		}
		resumeNote := ""
		if d.partBytes > 0 {
			resumeNote = fmt.Sprintf("; %s of %s bytes are kept in %s, and the next fetch resumes from there", formatCount(d.partBytes), formatCount(d.total), d.partPath())
		}
		if ctx.Err() != nil {
			return fmt.Errorf("download %s: interrupted: %w%s", d.url, context.Cause(ctx), resumeNote)
		}
		if p := (permanentError{}); errors.As(err, &p) {
			return fmt.Errorf("download %s: %w", d.url, p.error)
		}
		// Progress means more bytes than ever before. A server that cannot resume and always breaks the connection
		// would otherwise send bytes for ever.
		if d.partBytes > maxPartBytes {
			maxPartBytes = d.partBytes
			failures = 0
			backoff = d.pause
		}
		failures++
		if failures >= maxAttempts {
			return fmt.Errorf("download %s: gave up after %d attempts: %w%s; hint: try again later or from a mirror (--url)", d.url, failures, err, resumeNote)
		}
		pause := backoff
		if r := (retryAfterError{}); errors.As(err, &r) && r.wait > pause {
			pause = min(r.wait, maxPause)
		}
		backoff = min(2*backoff, maxPause)
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
	}
}

// requestMissingBytes makes one request for the missing bytes, and appends them to the part. It returns nil when the part has
// the size that the server names.
func (d *download) requestMissingBytes(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watchdog := time.AfterFunc(d.silence, func() {
		cancel(fmt.Errorf("the server has sent nothing for %s", d.silence))
	})
	defer watchdog.Stop()

	request, err := http.NewRequestWithContext(ctx, http.MethodGet, d.url, nil)
	if err != nil {
		return permanentError{err}
	}
	request.Header.Set("Accept-Encoding", "identity") // not compressed: the checksum is that of the stored file
	if d.partBytes > 0 {
		request.Header.Set("Range", fmt.Sprintf("bytes=%d-", d.partBytes))
		if v := d.readVersion(); v.URL == d.url && v.ifRangeValue() != "" {
			request.Header.Set("If-Range", v.ifRangeValue())
		}
	}
	response, err := d.client.Do(request)
	if err != nil {
		return classifyError(ctx, err)
	}
	defer func() { _ = response.Body.Close() }() // everything needed has been read
	if err := d.handleResponseHeader(response); err != nil {
		return err
	}
	if d.total >= 0 && d.partBytes == d.total {
		return nil
	}
	return d.copyBody(ctx, response.Body, watchdog)
}

// handleResponseHeader decides from the response's header whether its body continues the part or replaces it.
func (d *download) handleResponseHeader(response *http.Response) error {
	switch code := response.StatusCode; {
	case code == http.StatusPartialContent:
		first, total, ok := parseContentRange(response.Header.Get("Content-Range"))
		if !ok || first != d.partBytes {
			// This is not the requested range. The next attempt downloads the file from its beginning.
			return withCleanupError(fmt.Errorf("the server sent the range %q instead of the bytes from %d", response.Header.Get("Content-Range"), d.partBytes), d.truncatePart())
		}
		d.total = total
	case code == http.StatusOK:
		// The server does not support ranges, or it has another version of the file than the part.
		if err := d.truncatePart(); err != nil {
			return err
		}
		d.total = response.ContentLength
	case code == http.StatusRequestedRangeNotSatisfiable && d.partBytes > 0:
		if _, total, ok := parseContentRange(response.Header.Get("Content-Range")); ok && total == d.partBytes {
			d.total = total // the part is complete
			return nil
		}
		return withCleanupError(errors.New("the partial download is longer than the server's file"), d.truncatePart())
	case code == http.StatusRequestTimeout || code == http.StatusTooManyRequests || code >= 500:
		seconds, _ := strconv.Atoi(response.Header.Get("Retry-After")) // 0 if it is absent or a date
		return retryAfterError{fmt.Errorf("the server answered %s", response.Status), time.Duration(min(max(seconds, 0), 3600)) * time.Second}
	default:
		return permanentError{fmt.Errorf("the server answered %s; hint: if the file has moved, specify another source with --url", response.Status)}
	}
	if publishedBytes := d.file.bytes; publishedBytes > 0 && d.total < 0 {
		d.total = publishedBytes
	} else if publishedBytes > 0 && d.total != publishedBytes {
		return permanentError{fmt.Errorf("the server offers %s bytes, but the published file has %s; hint: specify another source with --url", formatCount(d.total), formatCount(publishedBytes))}
	}
	if err := d.writeVersion(response); err != nil {
		return permanentError{err}
	}
	if d.total >= 0 {
		missingBytes := d.total - d.partBytes
		if free, _, known := d.space(filepath.Dir(d.path)); known && missingBytes+reservedBytes > free {
			return permanentError{fmt.Errorf("%s needs %s more bytes, but its disk has %s free; hint: free some space, or specify another directory with --data", d.path, formatCount(missingBytes), formatCount(free))}
		}
	}
	return nil
}

// copyBody appends the body of a response to the part.
func (d *download) copyBody(ctx context.Context, body io.Reader, watchdog *time.Timer) error {
	d.progress.update(d.partBytes, d.total)
	buf := make([]byte, 256<<10)
	for {
		n, err := body.Read(buf)
		watchdog.Reset(d.silence)
		if n > 0 {
			if d.total >= 0 && d.partBytes+int64(n) > d.total {
				return withCleanupError(permanentError{fmt.Errorf("the server sent more than the %s bytes of the file; the partial download was removed; hint: fetch again, or specify another source with --url", formatCount(d.total))}, d.removePart())
			}
			if _, err := d.part.WriteAt(buf[:n], d.partBytes); err != nil {
				return permanentError{fmt.Errorf("write %s: %w", d.partPath(), err)}
			}
			d.partBytes += int64(n)
			d.receivedBytes += int64(n)
			d.progress.update(d.partBytes, d.total)
		}
		switch {
		case errors.Is(err, io.EOF) && d.total >= 0 && d.partBytes < d.total:
			return fmt.Errorf("the connection ended after %s of %s bytes", formatCount(d.partBytes), formatCount(d.total))
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return classifyError(ctx, fmt.Errorf("after %s of %s bytes: %w", formatCount(d.partBytes), formatCount(d.total), err))
		}
	}
}

// verifyAndRename verifies the complete part and gives it its final name.
func (d *download) verifyAndRename() error {
	// Sync first: after a crash, the final name must not stand for a file with missing bytes.
	if err := d.part.Sync(); err != nil {
		return fmt.Errorf("write %s: %w", d.partPath(), err)
	}
	sum, err := hashFile(d.partPath())
	if err != nil {
		return err
	}
	if sum != d.file.sha256 {
		return withCleanupError(fmt.Errorf("the download from %s is corrupted or is another file: %s bytes with sha256 %s, want %s; it was removed; "+
			"hint: fetch again, or specify another source with --url", d.url, formatCount(d.partBytes), sum, d.file.sha256), d.removePart())
	}
	d.closePartOnWindows()
	if err := fileio.RenameDurably(d.partPath(), d.path); err != nil {
		return err
	}
	d.removeVersion()
	return nil
}

// closePartOnWindows closes the part on Windows, which cannot rename or remove an open file. Other systems must keep its lock
// until it has lost its name.
func (d *download) closePartOnWindows() {
	if runtime.GOOS == "windows" {
		_ = d.part.Close() // it was synced, or is of no use
	}
}

// truncatePart empties the part.
func (d *download) truncatePart() error {
	if err := d.part.Truncate(0); err != nil {
		return permanentError{fmt.Errorf("empty %s: %w", d.partPath(), err)}
	}
	d.partBytes, d.resumedBytes = 0, 0
	return nil
}

func (d *download) removePart() error {
	d.partBytes = 0
	d.removeVersion()
	d.closePartOnWindows()
	if err := os.Remove(d.partPath()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// withCleanupError adds the error of the clean-up, if any, to the failure that caused it, on one line.
func withCleanupError(err, cleanup error) error {
	if cleanup == nil {
		return err
	}
	return fmt.Errorf("%w; also: %w", err, cleanup)
}

// classifyError marks permanent errors. If the watchdog cancelled the request, it returns the watchdog's error.
func classifyError(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil && !errors.Is(cause, context.Canceled) {
		return cause
	}
	var (
		dns    *net.DNSError
		cert   *tls.CertificateVerificationError
		urlErr *url.Error
	)
	if errors.As(err, &urlErr) {
		err = urlErr.Err // the caller adds the address
	}
	switch {
	case errors.As(err, &dns) && dns.IsNotFound:
		return permanentError{fmt.Errorf("%w; hint: check the network, or specify another source with --url", err)}
	case errors.As(err, &cert):
		return permanentError{err}
	}
	return err
}

// parseContentRange parses "bytes FIRST-LAST/TOTAL" and "bytes */TOTAL". total is -1 if the server does not know it.
func parseContentRange(header string) (first, total int64, ok bool) {
	spec, ok := strings.CutPrefix(header, "bytes ")
	if !ok {
		return 0, 0, false
	}
	span, size, ok := strings.Cut(spec, "/")
	if !ok {
		return 0, 0, false
	}
	total = -1
	var err error
	if size != "*" {
		if total, err = strconv.ParseInt(size, 10, 64); err != nil || total < 0 {
			return 0, 0, false
		}
	}
	if span == "*" {
		return 0, total, true
	}
	from, _, ok := strings.Cut(span, "-")
	if !ok {
		return 0, 0, false
	}
	if first, err = strconv.ParseInt(from, 10, 64); err != nil || first < 0 {
		return 0, 0, false
	}
	return first, total, true
}

// formatCount formats a number of bytes; it returns a question mark if the number is unknown.
func formatCount(n int64) string {
	if n < 0 {
		return "?"
	}
	return plural.Thousands(n)
}
