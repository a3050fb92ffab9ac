// Package sharedstore keeps checkpoints in a directory that several machines share, such as NFS, Lustre or a network volume:
//
//	DIR/swath-checkpoints/id                          identifies the store, wherever it is mounted
//	DIR/swath-checkpoints/HOME-TERM/DIGEST.SERIAL     a complete, read-only checkpoint
//	DIR/swath-checkpoints/HOME-TERM/WORKER.NONCE.part a checkpoint that the coordinator has not named yet
//
// Machines exchange a [Copy], never a path. The package needs no locks and no links, which shared file systems often lack.
//
// Deletion never races with a new copy of the same content. The coordinator draws a serial number before a file gets its name, and never
// draws that number again. So once the coordinator neither refers to a name nor awaits it, any machine may delete it at any later time.
//
// A shared file system may stop answering, so every access has a timeout (hang.go).
package sharedstore

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// Namespace is the part of a store that one coordinator writes to and deletes from. A restored or copied home has a new term, so it can
// read the checkpoints of the original, but never deletes them.
type Namespace struct {
	Home string `json:"home"`
	Term int64  `json:"term"`
}

// File identifies a checkpoint in a namespace.
type File struct {
	Digest string `json:"digest"`
	Serial uint64 `json:"serial"`
}

// Copy says where a checkpoint is on shared storage.
type Copy struct {
	Store string `json:"store"` // see [Store.ID]
	Namespace
	File
	Size int64 `json:"size"`
}

// Report is a worker's view of its shared directory.
type Report struct {
	Dir             string // only for messages; empty if the worker has no such directory
	Store           string // empty if Dir has no store that the worker can read
	Unmarked        bool   // Dir exists, but has no store
	Problem         string // why the worker cannot write there; empty if it can
	ListedNamespace Namespace
	Files           []File // of ListedNamespace
}

// Orders is the coordinator's response to a [Report].
type Orders struct {
	Namespace Namespace
	Dir       string // the directory of workers that have no setting of their own; may be empty
	MayCreate bool   // the worker may create a store in its unmarked directory
	Garbage   []File // the reported files that nothing will refer to again
}

// ChunkRequest asks a worker for a part of a checkpoint that the coordinator cannot read itself.
type ChunkRequest struct {
	ID     uint64
	Copy   Copy
	Offset int64
}

// Chunk is the response to a [ChunkRequest].
type Chunk struct {
	ID      uint64
	Data    []byte // up to ChunkSize bytes
	Missing bool   // see [ErrMissing]
	Problem string // any other error
}

// ChunkSize is how many bytes [ReadChunk] reads.
const ChunkSize = 2 << 20

var (
	validDigest = regexp.MustCompile(`^[0-9a-f]{64}$`)
	validWord   = regexp.MustCompile(`^[0-9A-Za-z]{1,64}$`)
)

// Check returns an error unless all fields of the copy are safe in file names.
func (c Copy) Check() error {
	if !validWord.MatchString(c.Store) || !validWord.MatchString(c.Home) || !validDigest.MatchString(c.Digest) {
		return fmt.Errorf("store %.80q, home %.80q and digest %.80q do not identify a checkpoint", c.Store, c.Home, c.Digest)
	}
	return nil
}

// Name returns the name of the namespace's directory.
func (n Namespace) Name() string { return fmt.Sprintf("%s-%d", n.Home, n.Term) }

func (f File) name() string { return fmt.Sprintf("%s.%016x", f.Digest, f.Serial) }

func parseFile(name string) (f File, ok bool) {
	digest, serial, _ := strings.Cut(name, ".")
	n, err := strconv.ParseUint(serial, 16, 64)
	f = File{digest, n}
	return f, err == nil && validDigest.MatchString(digest) && f.name() == name
}
