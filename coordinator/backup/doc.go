// Package backup writes the files of a home into an archive, or incrementally into a directory, copying only changes.
//
// An archive is a tar file. A directory has the same archive in chunks, which are named by their content. So chunks that did not
// change since the last backup are there already. The directory has:
//
//	2026-12-21T12-00-05Z.backup   a manifest, which lists the chunks of one backup
//	chunks/ab/abcdef…             the chunks of all manifests
//	writer.json                   which coordinator writes there, see Writer
//
// Where a chunk ends depends on the bytes before it only. So the chunks behind a change are the same as before. A large file has
// chunks of its own: if neither its size nor its time has changed, the file is not read again.
//
// A restored home replaces the original. Both have the same identity, but the restored home has a later term, which is the time
// of the restore (see sweeps.Generation). A backup directory rejects a writer with a lower term than the one that it has recorded
// (writer.go), and workers reject such a coordinator in the same way.
package backup
