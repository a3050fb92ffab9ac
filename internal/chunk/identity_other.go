//go:build !linux && !darwin

package chunk

import "io/fs"

// fileIdentity knows nothing more here than size and time.
func fileIdentity(fs.FileInfo) identity { return identity{} }
