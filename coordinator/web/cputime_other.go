//go:build !unix

package web

import "time"

var cpuTime = func() time.Duration { return time.Since(processStart) }
