// Package chunk describes a folder of data so that it can travel to other machines, and writes it there.
//
// # Vocabulary
//
//   - A [Manifest] lists the files, folders and links of a folder. It is named by its SHA-256. Folders with the same
//     content have the same manifest, wherever they are and however old their files are.
//   - The content of a folder is the content of all its files, one after the other. It is cut into pieces of some MB. So
//     thousands of small files travel together, and a large file travels in parts.
//   - The [Folder.Fingerprint] tells whether two folders are the same or copies of each other, without reading their files.
//
// # Rules
//
//   - Where the content is cut depends on the nearest files only, or in an archive on its nearest parts. So a file that changes
//     costs the piece that it is in, and no other.
//   - A piece is at most [MaxPiece] long, and is read, sent and written as a whole.
//   - [Manifest.Write] looks first at what is on the disk. So it resumes an interrupted copy, and repairs a damaged one.
package chunk
