package fetch

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"time"
)

// Options says how to fetch a set. The zero value downloads the published files from their authors.
type Options struct {
	// URL is another address to download from. If it ends in a slash, or the set has several files, it is a directory
	// with the published file names. Otherwise it is the address of the set's only file.
	URL string
	// SHA256 is a checksum, in hexadecimal, that replaces the published one. It works only for sets of one file.
	SHA256 string
	// Progress is called with the number of bytes that are there, and the total, over all files of the set. done
	// includes bytes from earlier calls. total is -1 if it is unknown. Progress is called in the goroutine of Fetch,
	// several times for each megabyte.
	Progress func(done, total int64)
	// Space returns how many bytes may still be written to the disk of a directory, and the disk's size. It serves to
	// reject a download that will not fit before it begins. Nil means that the space is unknown.
	Space func(dir string) (free, total int64, known bool)
	// Client makes the requests. Nil means a client without a time limit for the whole download.
	Client *http.Client
	// Pause is the time before the first retry. It doubles before each further retry. 0 means one second.
	Pause time.Duration
	// Silence is how long a server may send nothing before the connection is closed. 0 means one minute.
	Silence time.Duration
}

// Result says what Fetch found and downloaded.
type Result struct {
	Path            string // the file, or the directory if there are several
	Bytes           int64  // size of the set's files
	DownloadedBytes int64  // bytes that this call received over the network; 0 if all files were there
	ResumedBytes    int64  // bytes from an earlier, interrupted call
}

// Fetch downloads the files of a set into the data directory dir, and verifies them. It creates dir if necessary.
//
// Files with the right checksum are kept without a request. A file with other contents under the final name is never
// changed; Fetch returns an error that says so. When ctx ends, the received bytes are kept for the next call.
func Fetch(ctx context.Context, set, dir string, opts Options) (Result, error) {
	src, err := findSource(set)
	if err != nil {
		return Result{}, err
	}
	if src, err = src.withMirror(opts.URL, opts.SHA256); err != nil {
		return Result{}, err
	}
	if dir == "" {
		return Result{}, fmt.Errorf("fetch %s: no data directory was specified; hint: pass --data DIR, or set SWATH_DATA", set)
	}
	targetDir := filepath.Join(dir, src.subdir)
	if err := os.MkdirAll(targetDir, 0o755); err != nil {
		return Result{}, fmt.Errorf("fetch %s: create the data directory: %w", set, err)
	}

	result := Result{Path: targetDir}
	progress := newProgressTracker(src, opts.Progress)
	for _, f := range src.files {
		d := newDownload(src.url(f), filepath.Join(targetDir, f.name), f, opts, progress)
		present, err := d.isComplete()
		if err == nil && !present {
			err = d.run(ctx)
		}
		if err != nil {
			return Result{}, fmt.Errorf("fetch %s: %w", set, err)
		}
		size := d.size()
		progress.finishFile(size)
		result.Bytes += size
		result.DownloadedBytes += d.receivedBytes
		result.ResumedBytes += d.resumedBytes
	}
	if len(src.files) == 1 {
		result.Path = filepath.Join(targetDir, src.files[0].name)
	}
	return result, nil
}

// progressTracker adds up the progress of a set's files.
type progressTracker struct {
	report        func(done, total int64)
	total         int64 // of the set; 0 if unknown
	finishedBytes int64 // bytes of the files that are complete
}

func newProgressTracker(src source, report func(done, total int64)) *progressTracker {
	t := &progressTracker{report: report}
	for _, f := range src.files {
		t.total += f.bytes
	}
	return t
}

// update reports the progress of the current file. size is the file's size according to the server, or -1.
func (t *progressTracker) update(done, size int64) {
	if t.report == nil {
		return
	}
	total := t.total
	if total == 0 { // one file, whose size is not published
		total = size
	}
	t.report(t.finishedBytes+done, total)
}

func (t *progressTracker) finishFile(size int64) {
	t.update(size, size)
	t.finishedBytes += size
}

// isComplete reports whether the final file is there. It never changes a file with other contents.
func (d *download) isComplete() (bool, error) {
	info, err := os.Stat(d.path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, err
	case !info.Mode().IsRegular():
		return false, fmt.Errorf("%s is not a regular file; hint: move it away", d.path)
	}
	sum, err := hashFile(d.path)
	if err != nil {
		return false, err
	}
	if sum != d.file.sha256 {
		return false, fmt.Errorf("%s exists with different contents (sha256 %s instead of %s), and was left unchanged; hint: remove it, and fetch again", d.path, sum, d.file.sha256)
	}
	return true, nil
}

func (d *download) size() int64 {
	info, err := os.Stat(d.path)
	if err != nil {
		return 0
	}
	return info.Size()
}

func hashFile(name string) (string, error) {
	f, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer func() { _ = f.Close() }() // opened for reading: closing loses nothing
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return "", fmt.Errorf("read %s: %w", name, err)
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}
