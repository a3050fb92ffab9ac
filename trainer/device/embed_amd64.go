//go:build linux

package device

import _ "embed"

//go:embed helper-linux-amd64.gz
var compressedHelper []byte
