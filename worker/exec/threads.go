package exec

import (
	"os"
	"runtime"
	"strconv"
)

// threadVars set how many threads numeric libraries compute with; most libraries read the first.
// Without them each library uses all cores that it sees, for every trial that runs side by side. In
// a container with a limit it sees many more cores than it may use.
var threadVars = []string{"OMP_NUM_THREADS", "MKL_NUM_THREADS", "OPENBLAS_NUM_THREADS", "BLIS_NUM_THREADS", "VECLIB_MAXIMUM_THREADS", "NUMEXPR_NUM_THREADS"}

// threadEnv returns threadVars for a trial with so many cores. Variables that are set already stay, in
// the worker's environment or in the trial's, which is given. Whoever has set the first variable has
// decided for all libraries.
func threadEnv(cpus int, given []string) (env []string) {
	if cpus <= 0 || cpus >= runtime.NumCPU() {
		return nil // the libraries' own choice is better: they distinguish cores from hardware threads
	}
	for i, name := range threadVars {
		_, inherited := os.LookupEnv(name)
		entry := name + "=" + strconv.Itoa(cpus)
		switch set := inherited || definesVariable(given, entry); {
		case set && i == 0:
			return nil
		case !set:
			env = append(env, entry)
		}
	}
	return env
}
