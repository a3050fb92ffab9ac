//go:build linux

package device

import _ "embed"

//go:embed helper-linux-arm64.gz
var compressedHelper []byte
