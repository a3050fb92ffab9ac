//go:build !linux || (!amd64 && !arm64)

package device

import (
	"context"
	"fmt"
	"runtime"
)

func startHelper(context.Context, []string) (*helper, error) {
	return nil, fmt.Errorf("trainers can use GPUs only on Linux for amd64 and arm64, but this is %s for %s", runtime.GOOS, runtime.GOARCH)
}
