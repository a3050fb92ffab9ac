package app

import "sync"

// GCBallast makes a long-lived process collect garbage less often. The runtime collects whenever the heap has doubled.
// A heap of a few megabytes, such as a coordinator's or an agent's, doubles many times a second under load. The block
// returned here counts as heap, but is never touched and so takes no memory. Garbage may grow to its size before a
// collection. A large heap is collected as often as before.
var GCBallast = sync.OnceValue(func() []byte { return make([]byte, 16<<20) })
