package web

import (
	"crypto/sha256"
	"encoding/hex"
	"hash"
	"io"
	"net/http"
	"time"

	"swath/coordinator/files"
)

// heldBytes is how much of the end of a download is withheld until the checkpoint is verified. A shorter one fails with a message.
const heldBytes = 64 << 10

// serveVerified sends a checkpoint, or the requested ranges of it. The response is completed only if the whole checkpoint has its digest,
// so a range costs as much reading as the whole file. Otherwise it stays shorter than its Content-Length, which clients report.
func serveVerified(w http.ResponseWriter, r *http.Request, read files.BlobReader, size int64, digest string) error {
	content := &hashingReader{from: read, hash: sha256.New()}
	held := &heldResponse{ResponseWriter: w, status: http.StatusOK}
	http.ServeContent(held, r, "", time.Time{}, io.NewSectionReader(content, 0, size))
	if held.broken {
		return nil
	}
	var err error
	if r.Method != http.MethodHead && held.status < http.StatusMultipleChoices {
		if err = content.hashUpTo(size); err == nil && hex.EncodeToString(content.hash.Sum(nil)) != digest {
			err = files.DamageError(digest)
		}
	}
	switch {
	case err == nil:
		_ = held.sendHeldBytes(len(held.tail)) // if it fails, the client has gone
	case !held.headerSent: // there is still time for an error response
		for _, name := range []string{"Content-Length", "Content-Range", "Content-Disposition", "ETag"} {
			w.Header().Del(name)
		}
		return err
	}
	return nil
}

// hashingReader hashes a file up to the furthest byte that was read, including the parts that were skipped.
type hashingReader struct {
	from        io.ReaderAt
	hash        hash.Hash
	hashedBytes int64
}

func (h *hashingReader) ReadAt(p []byte, offset int64) (int, error) {
	if err := h.hashUpTo(offset); err != nil {
		return 0, err
	}
	n, err := h.from.ReadAt(p, offset)
	if end := offset + int64(n); offset <= h.hashedBytes && end > h.hashedBytes {
		h.hash.Write(p[h.hashedBytes-offset : n])
		h.hashedBytes = end
	}
	return n, err
}

// hashUpTo hashes the bytes before an offset, or all of a shorter file.
func (h *hashingReader) hashUpTo(offset int64) error {
	if offset <= h.hashedBytes {
		return nil
	}
	n, err := io.Copy(h.hash, io.NewSectionReader(h.from, h.hashedBytes, offset-h.hashedBytes))
	h.hashedBytes += n
	return err
}

// heldResponse withholds the last heldBytes of a response, and its header while there is no more.
type heldResponse struct {
	http.ResponseWriter
	status     int
	tail       []byte
	headerSent bool
	broken     bool // a write to the client failed
}

func (h *heldResponse) WriteHeader(status int) { h.status = status }

func (h *heldResponse) Write(p []byte) (int, error) {
	h.tail = append(h.tail, p...)
	if len(h.tail) <= heldBytes {
		return len(p), nil
	}
	return len(p), h.sendHeldBytes(len(h.tail) - heldBytes)
}

// sendHeldBytes sends the first n withheld bytes.
func (h *heldResponse) sendHeldBytes(n int) error {
	if !h.headerSent {
		h.headerSent = true
		h.ResponseWriter.WriteHeader(h.status)
	}
	_, err := h.ResponseWriter.Write(h.tail[:n])
	h.tail = h.tail[:copy(h.tail, h.tail[n:])]
	h.broken = err != nil
	return err
}
