// Package fetch downloads the public datasets that package data reads.
//
// # Vocabulary
//
//   - A set is one or several files. Its source says where they are, their sizes and their SHA-256.
//   - A part is the file NAME.part beside the final file. It holds the bytes that have arrived so far. Beside it,
//     NAME.part.json holds what the server said about the file's version.
//
// # Rules
//
//   - A file appears under its final name only after its checksum was verified and its bytes are on disk.
//   - An interrupted download leaves its part, and the next call resumes it. A corrupted part is removed.
//   - Transient failures are retried with exponential back-off, for as long as the download makes progress. All other
//     failures are reported at once.
//   - Nothing is unpacked: package data does that when it first opens the set.
//   - The package needs the standard library and package fileio only.
package fetch
