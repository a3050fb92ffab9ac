package nn

const (
	// rowSumGroups is about how many groups compute a [rowSum]: a few for each multiprocessor of a large GPU. It does not
	// depend on the device, so that all devices sum in the same order.
	rowSumGroups = 512
	// minPartRows is the number of rows below which a part is not worth its partial sum.
	minPartRows = 32
)

// rowSum computes the gradient of a weight, aᵀ·b. This product has few tiles and a long sum, so its rows are split into parts
// that groups sum in parallel. All launches use the same parts, so the memory does not depend on how many launches there are.
type rowSum struct {
	space   *Workspace
	dw      []float32
	partial []float32 // a matrix like dw for each part; dw itself if there is one part
	parts   int
}

// newRowSum begins a sum over the given number of rows. The sums of a workspace share memory, so finish one before the next begins.
func (w *Workspace) newRowSum(dw []float32, rows int) rowSum {
	wantedParts := rowSumGroups * tile * tile / max(len(dw), tile*tile)
	s := rowSum{space: w, dw: dw, partial: dw, parts: max(1, min(wantedParts, rows/minPartRows))}
	if s.parts > 1 {
		s.partial = w.floats("dw.partial", s.parts*len(dw))
	}
	return s
}

// launch sums p.k rows of p.a and p.b. p.c has only an offset and a row stride in dw. A beta of 1 adds to earlier launches.
func (s rowSum) launch(d Recorder, p product) {
	remainder := p.k % s.parts
	p.transA = true
	p.alpha = 1
	p.k /= s.parts // if this is 0, the launch is still needed to clear the parts
	p.outer = s.parts
	p.a.outer = p.k * p.a.rowStride
	p.b.outer = p.k * p.b.rowStride
	p.c.x = s.partial
	p.c.outer = len(s.dw)
	p.launch(d)
	if remainder == 0 {
		return
	}
	// The first part takes the remaining rows.
	p.a.offset += s.parts * p.a.outer
	p.b.offset += s.parts * p.b.outer
	p.k = remainder
	p.outer = 1
	p.beta = 1
	p.launch(d)
}

// finish sets dw to the sum of the parts.
func (s rowSum) finish(d Recorder) {
	if s.parts > 1 {
		s.space.addBlocks(d, s.dw, s.partial, s.parts, len(s.dw))
	}
}
