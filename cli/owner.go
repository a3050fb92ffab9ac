package cli

import (
	"fmt"

	"github.com/spf13/pflag"

	"swath/cli/home"
	"swath/sweeps"
)

func (a *app) addYesFlag(f *pflag.FlagSet) {
	f.BoolVarP(&a.yes, "yes", "y", false, "do not ask, also if the sweep is another person's")
}

// mayChange asks before a verb changes the sweep of another person, unless the user has confirmed the verb. of names the sweep
// and the person. Every call to a coordinator comes here if the coordinator finds such a sweep.
func (a *app) mayChange(of error) error {
	if a.yes {
		return nil
	}
	return a.confirm(fmt.Sprintf("%s: %s it?", oneLine(of), a.command), "nothing was changed")
}

// ofAnother names the person to whom a sweep belongs, unless it is the user's own.
func ofAnother(cl *home.Client, st *sweeps.SweepStatus) string {
	if st.By == "" || st.By == cl.User() {
		return ""
	}
	return " of " + st.By
}
