package nn

// SkipNormals advances the generator as n calls of [Rand.Normal] would, so that threads can draw parts of one series.
func (r *Rand) SkipNormals(n int) { r.state += uint64(n*drawsPerNormal) * goldenGamma }
