// Package launch starts swath where it does not run yet: in the background of this machine, on other
// machines through the user's own ssh, and on clusters through a [Queue]. It knows
// processes and files, and nothing of trials.
package launch
