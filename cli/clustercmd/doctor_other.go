//go:build !linux

package clustercmd

import "context"

// Other systems have no simple way to check this.

func checkOpenFiles(context.Context) checkResult { return checkResult{} }

func checkClock(context.Context) checkResult { return checkResult{} }
