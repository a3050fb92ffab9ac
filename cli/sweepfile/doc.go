// Package sweepfile loads a sweep file, checks it against the training script and this machine, and uploads the code and data that
// it names. For a training script, it proposes a sweep file. The sweep language itself is in package spec.
package sweepfile
