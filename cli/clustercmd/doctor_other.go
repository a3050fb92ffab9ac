//go:build !linux

package clustercmd

import "context"

// Other systems have no simple way to check this.

func checkOpenFiles(context.Context) finding { return finding{} }

func checkClock(context.Context) finding { return finding{} }
