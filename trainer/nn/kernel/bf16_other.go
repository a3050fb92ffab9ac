//go:build !(linux && amd64)

package kernel

// How bf16 products are computed. These are variables because tests emulate the CPU.
var (
	lacksBF16 = func(*set) error { return errNoBF16 }
	withBF16  = func(*set) (*set, error) { return nil, errNoBF16 }
)
