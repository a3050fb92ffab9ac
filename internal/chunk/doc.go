// Package chunk splits a directory or an archive into content-addressed chunks, and reassembles it on another machine.
//
// # Vocabulary
//
//   - A [Manifest] lists the files, subdirectories and links of a directory, and is named by its SHA-256. Directories with the
//     same content have the same manifest, regardless of their location and modification times.
//   - A [Piece] is one chunk of a few MB, cut from the concatenated contents of all files and named by its SHA-256. Thousands of
//     small files are therefore sent together, and a large file is sent in parts.
//   - A [Directory.Fingerprint] shows whether two directories are the same or copies of each other, without reading their files.
//
// # Rules
//
//   - Chunk boundaries depend only on the neighboring files, or on the neighboring parts of an archive. A changed file therefore
//     changes only the chunks that contain it.
//   - A chunk is at most [MaxPiece] bytes long, and is read, sent and written as a whole.
//   - [Manifest.Write] first checks what is already on disk, so it resumes an interrupted copy and repairs a damaged one.
package chunk
