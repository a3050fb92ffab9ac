package kernel

import "sync/atomic"

// multiplyAdds counts the multiply-adds of all matrix products in this process.
var multiplyAdds atomic.Int64

func recordProductFLOPs(m, n, k int) { multiplyAdds.Add(int64(m) * int64(n) * int64(k)) }

// FLOPCount returns the number of floating-point operations in the matrix products that this process has computed, with
// two for a multiply-add. Divided by time, it is comparable with [PeakGFLOPS]. Work that contributes nothing new is not counted:
// the padding of tiles, and the scores that [AttentionGrad] computes a second time.
func FLOPCount() int64 { return 2 * multiplyAdds.Load() }
