package backup

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"swath/internal/fileio"
	"swath/internal/splitmix"
)

const (
	minChunk = 256 << 10
	maxChunk = 8 << 20
	// cutMask has 20 bits, so a chunk ends after 1 MiB on average, beyond the minimum.
	cutMask = (1<<20 - 1) << 44
)

// gearHashTable has a random number for each byte, from SplitMix64.
var gearHashTable = func() (table [256]uint64) {
	x := uint64(1)
	for i := range table {
		x += splitmix.Gamma
		table[i] = splitmix.Mix(x)
	}
	return table
}()

// chunker cuts what is written to it into chunks, and stores those missing from the directory. A rolling hash of the content decides
// where a chunk ends, so an insertion changes only the chunks around it.
type chunker struct {
	dir            string   // of the chunks
	digests        []string // of all chunks so far
	storedBytes    int64    // bytes of the chunks missing from the directory
	discardsWrites bool     // the data being written is already stored
	chunk          []byte
	hash           uint64 // of the last 64 bytes
}

func (c *chunker) Write(p []byte) (int, error) {
	if c.discardsWrites {
		return len(p), nil
	}
	from := 0
	for i, b := range p {
		c.hash = c.hash<<1 + gearHashTable[b]
		if n := len(c.chunk) + i + 1 - from; n >= minChunk && (c.hash&cutMask == 0 || n == maxChunk) {
			c.chunk = append(c.chunk, p[from:i+1]...)
			if err := c.flushChunk(); err != nil {
				return from, err
			}
			from = i + 1
		}
	}
	c.chunk = append(c.chunk, p[from:]...)
	return len(p), nil
}

// flushChunk ends the current chunk, and stores it unless the directory has it.
func (c *chunker) flushChunk() error {
	if len(c.chunk) == 0 {
		return nil
	}
	sum := sha256.Sum256(c.chunk)
	digest := hex.EncodeToString(sum[:])
	path := chunkPath(c.dir, digest)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		if err := fileio.ReplacePrivateDurably(path, c.chunk); err != nil {
			return err
		}
		c.storedBytes += int64(len(c.chunk))
	} else if err != nil {
		return err
	}
	c.digests = append(c.digests, digest)
	c.chunk = c.chunk[:0]
	c.hash = 0
	return nil
}

func chunkPath(dir, digest string) string { return filepath.Join(dir, digest[:2], digest) }
