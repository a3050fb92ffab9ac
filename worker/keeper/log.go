package keeper

import (
	"os"
	"path/filepath"
	"regexp"
)

// logName is the keeper's log file in the place.
const logName = "keeper.log"

// LastPanic returns the panic, with its stack, that ended the latest keeper of the place. It is empty if there was none.
func LastPanic(place string) string {
	log, err := os.ReadFile(filepath.Join(place, logName))
	if err != nil {
		return ""
	}
	return string(regexp.MustCompile(`(?ms)^(panic|fatal error): .*`).Find(log))
}
