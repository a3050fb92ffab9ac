package sweeps

// SeedRequest asks for more seeds for the configurations of some trials. Each seed runs with every fold.
type SeedRequest struct {
	Indices []int64
	// Exactly one of these is set: how many seeds each configuration has afterward, or how many it gets.
	Total, Additional int
	// DefaultSeed is the seed of a trial that ran without the parameter. If it is empty, 0 is assumed, the most common default, so that
	// an added seed does not repeat that trial and understate the noise.
	DefaultSeed string
}
