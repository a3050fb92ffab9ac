package chunk

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
)

// Entry is a file, a directory or a link of a data directory.
type Entry struct {
	// Path is relative to the directory, with slashes. It may hold any bytes that names of files can have.
	Path string
	// Mode is 0 for a plain file, 0o111 for one that can be executed, fs.ModeDir, or fs.ModeSymlink.
	Mode fs.FileMode
	Size int64  // of a file
	To   string // where a link leads: relative, with slashes
}

func (e Entry) isFile() bool { return e.Mode.IsRegular() }

// Piece is a part of a directory's content.
type Piece struct {
	Digest string // SHA-256 of its bytes, in hexadecimal digits
	Size   int64
}

const (
	// MaxPiece is the most bytes that a piece has.
	MaxPiece = 16 << 20
	// meanPiece is how many bytes the pieces of small files have on average. A file of this size has pieces of its own.
	meanPiece = 4 << 20
	// meanArchivePiece is the same for the parts of an archive. Programs are edited more often than data.
	meanArchivePiece = 128 << 10
)

// Manifest describes a data directory.
type Manifest struct {
	Entries []Entry // a directory comes before what is in it
	Pieces  []Piece

	files        []int   // the indices of the files that have content
	fileOffsets  []int64 // where each of files begins in the content
	pieceOffsets []int64 // where each piece begins in the content
}

// Size is how many bytes all files have together.
func (m *Manifest) Size() (n int64) {
	for _, e := range m.Entries {
		n += e.Size
	}
	return n
}

// FileCount is how many files there are.
func (m *Manifest) FileCount() (n int64) {
	for _, e := range m.Entries {
		if e.isFile() {
			n++
		}
	}
	return n
}

// cutPieces divides the content of the entries into pieces, whose digests are not known yet.
func cutPieces(entries []Entry, meanSize int64) (list []Piece) {
	size := int64(0)
	endPiece := func() {
		if size > 0 {
			list = append(list, Piece{Size: size})
		}
		size = 0
	}
	for _, e := range entries {
		switch {
		case e.Size == 0:
			continue
		case e.Size >= meanSize || size+e.Size > MaxPiece:
			endPiece()
		}
		for size += e.Size; size > MaxPiece; size -= MaxPiece {
			list = append(list, Piece{Size: MaxPiece})
		}
		if e.Size >= meanSize || endsPiece(e, meanSize) {
			endPiece()
		}
	}
	endPiece()
	return list
}

// endsPiece decides pseudorandomly whether a piece ends after a small file. The name decides, so that the same file ends a piece whatever else
// changes in the directory. Larger files are more likely to end one.
func endsPiece(e Entry, mean int64) bool {
	h := fnv.New64a()
	_, _ = h.Write([]byte(e.Path)) // never fails
	const odd = 0x9e3779b97f4a7c15 // spreads the low bits, in which similar names differ

	// The top 24 bits of the hash are below this bound with probability e.Size/mean.
	return int64(h.Sum64()*odd>>40) < e.Size<<24/mean
}

// computeOffsets computes where files and pieces begin. It returns an error if they do not fit together.
func (m *Manifest) computeOffsets() error {
	fileBytes, pieceBytes := int64(0), int64(0)
	m.files = nil
	m.fileOffsets = nil
	m.pieceOffsets = nil
	for i, e := range m.Entries {
		if e.Size > 0 {
			m.files, m.fileOffsets = append(m.files, i), append(m.fileOffsets, fileBytes)
			fileBytes += min(e.Size, math.MaxInt64-fileBytes)
		}
	}
	for _, p := range m.Pieces {
		m.pieceOffsets = append(m.pieceOffsets, pieceBytes)
		pieceBytes += p.Size
	}
	if fileBytes != pieceBytes {
		return fmt.Errorf("the files have %d bytes, but the chunks have %d", fileBytes, pieceBytes)
	}
	return nil
}

// span is the part of a file that is in a piece.
type span struct {
	Entry
	index      int // of the entry
	from, size int64
}

// spans returns what of which files a piece consists of.
func (m *Manifest) spans(piece int) (list []span) {
	at := m.pieceOffsets[piece]
	end := at + m.Pieces[piece].Size
	i, found := slices.BinarySearch(m.fileOffsets, at)
	if !found {
		i--
	}
	for ; at < end; i++ {
		e := m.Entries[m.files[i]]
		from := at - m.fileOffsets[i]
		n := min(e.Size-from, end-at)
		list = append(list, span{e, m.files[i], from, n})
		at += n
	}
	return list
}

// Header is how the text of a manifest begins.
const Header = "folder 1\n"

// Encode returns the manifest as a text, which [Parse] reads. Names are quoted, as they may hold newlines, and bytes that
// are no UTF-8.
func (m *Manifest) Encode() []byte {
	b := []byte(Header)
	for _, p := range m.Pieces {
		b = fmt.Appendf(b, "piece %d %s\n", p.Size, p.Digest)
	}
	for _, e := range m.Entries {
		switch {
		case e.Mode.IsDir():
			b = append(b, "dir 0 "...)
		case e.Mode&fs.ModeSymlink != 0:
			b = append(b, "link 0 "...)
		case e.Mode != 0:
			b = strconv.AppendInt(append(b, "exec "...), e.Size, 10)
			b = append(b, ' ')
		default:
			b = strconv.AppendInt(append(b, "file "...), e.Size, 10)
			b = append(b, ' ')
		}
		b = strconv.AppendQuote(b, e.Path)
		if e.Mode&fs.ModeSymlink != 0 {
			b = strconv.AppendQuote(append(b, ' '), e.To)
		}
		b = append(b, '\n')
	}
	return b
}

// Digest returns the SHA-256 of data, in hexadecimal digits.
func Digest(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// Parse reads a manifest. It treats the input as untrusted: no path leads out of the directory, and no piece is too large for the memory.
func Parse(text []byte) (*Manifest, error) {
	rest, ok := bytes.CutPrefix(text, []byte(Header))
	if !ok {
		return nil, errors.New("not a directory manifest, or one of a later version")
	}
	m := &Manifest{}
	for line := range strings.Lines(string(rest)) {
		if err := m.parseLine(strings.TrimSuffix(line, "\n")); err != nil {
			return nil, fmt.Errorf("damaged directory manifest: %.200q: %w", line, err)
		}
	}
	if err := m.computeOffsets(); err != nil {
		return nil, fmt.Errorf("damaged directory manifest: %w", err)
	}
	return m, nil
}

func (m *Manifest) parseLine(line string) error {
	kind, rest, _ := strings.Cut(line, " ")
	number, name, _ := strings.Cut(rest, " ")
	size, err := strconv.ParseInt(number, 10, 64)
	if err != nil || size < 0 {
		return errors.New("expected a size")
	}
	if kind == "piece" {
		if size == 0 || size > MaxPiece {
			return errors.New("invalid chunk size")
		}
		m.Pieces = append(m.Pieces, Piece{Digest: name, Size: size})
		return nil
	}
	e := Entry{Size: size}
	quoted, err := strconv.QuotedPrefix(name)
	if err == nil {
		e.Path, err = strconv.Unquote(quoted)
	}
	if err != nil || !isLocalPath(e.Path) {
		return errors.New("expected a path inside the directory")
	}
	switch kind {
	case "file": // its mode is 0
	case "exec":
		e.Mode = 0o111
	case "dir":
		e.Mode = fs.ModeDir
	case "link":
		e.Mode = fs.ModeSymlink
		if e.To, err = strconv.Unquote(strings.TrimPrefix(name[len(quoted):], " ")); err != nil || !isLocalPath(path.Join(path.Dir(e.Path), e.To)) || path.IsAbs(e.To) {
			return errors.New("expected a link that stays inside the directory")
		}
	default:
		return errors.New("unknown entry type")
	}
	if !e.isFile() && size != 0 {
		return errors.New("only files have a size")
	}
	m.Entries = append(m.Entries, e)
	return nil
}

// isLocalPath reports whether a path with slashes is in the directory that it is relative to, or that directory itself.
func isLocalPath(p string) bool {
	return p != "" && !strings.ContainsRune(p, 0) && path.Clean(p) != ".." && !strings.HasPrefix(path.Clean(p), "../") && !path.IsAbs(p)
}
