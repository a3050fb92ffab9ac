// Package sweepfile loads a sweep file, checks it against the training script and this machine, and uploads the code and data that
// it names. For a training script, it proposes a sweep file. The sweep language itself is in package spec.
//
// A sweep file means the same on every route, because one function, resolve, completes it for the command line and for HTTP. Over HTTP, only an
// admin's request gets values from the server's files. A request over gRPC reads none of them, and gets a warning instead.
//
// The sweep keeps digests of the values that the user wrote (Sweep.Written), so that a later edit of the file can be told from what swath has
// added. A command that is written as one line is stored as a list (commandline.go), so workers only see lists.
package sweepfile
