// Package boltstore is the coordinator's default store. It keeps two bbolt files and a tree of plain files in the swath home
// directory.
//
// # Files
//
//   - state.db is small and changes often, and only the coordinator's loop writes it. It holds the sweeps and their sweep files,
//     the trials that have started, an index of the live trials, the usage of each user, and the audit log.
//   - metrics.db is large and mostly appended to. It holds the series, a summary of each series, and the number of recorded
//     points of each attempt. A series is one metric of one attempt. Its points are compressed in blocks (block.go), and blocks
//     are grouped in chunks.
//   - columns is a cache of ended trials by column; see below.
//   - logs/SWEEP/INDEX/ATTEMPT/{stdout,stderr} is an attempt's output. Neighboring trials that print little share the file
//     logs/SWEEP/short-INDEX (shortlogs.go).
//   - checkpoints/DIGEST is a checkpoint, a copy of a program's directory or a chunk of data, named by the SHA-256 of its
//     content. It is removed when no record refers to it. A large checkpoint of a local run is a directory of
//     segments, some of which are hard links (linkedblobs.go).
//
// Artifacts are plain files as well. In keys, a four-byte number, assigned in order of arrival, replaces a sweep's ID. state.go
// and metrics.go list the buckets. The encoding of each record is described next to the functions that encode it.
//
// # Rules
//
//   - Either one writer or several readers have the home open. Any other process gets an error that wraps sweeps.ErrConflict.
//   - A commit is one transaction, and is synced before it returns. The caller is responsible for batching changes into few
//     commits.
//   - No callback runs inside a transaction, so a slow reader blocks nothing. A read of more than one page of rows is not a
//     snapshot: it sees commits that were made meanwhile.
//   - A disk error wraps sweeps.ErrStorage, fits on one line, and suggests a fix. Files are created completely or not at all.
//   - Each bbolt file has a schema version (upgrade.go). An older file is upgraded in one transaction when it is opened for
//     writing; a reader leaves it unchanged. Both return sweeps only in today's form (migrate.go). A newer file is rejected.
//
// # The lease on the home
//
// bbolt's file lock does not reach other machines on every file system, so the writer also holds a [fileio.DirLease], and checks
// it before each commit. Another process takes over the home only after it has waited in vain for a heartbeat. It then replaces
// both bbolt files with copies, so that a commit which the old process was still writing goes to unlinked files (lease.go).
//
// # The column cache
//
// A background goroutine packs the records of ended trials into batches, and appends them to the file columns. After a crash,
// only the latest records are read again. Each commit stores its number in state.db, so a cache that is damaged or belongs to
// other records is detected and rebuilt (columncache.go). The file may be deleted at any time, and works with the homes of all
// versions.
//
// # Removing and restoring sweeps
//
// Removing a sweep is one small commit that deletes its record and makes its rows unreachable. Their space is freed in small
// steps between other commits. If a crash interrupts this, the next coordinator finishes it. Restoring a sweep from a backup
// works in the opposite order: first the rows, then one small commit for the record (archivedsweep.go).
//
// bbolt keeps freed space inside the file. At startup, the coordinator therefore rewrites a file if half of it, and at least 64
// MiB, is free (compact.go).
package boltstore
