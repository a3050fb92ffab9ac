package cli

import "os"

// early is empty: the system has no such signals.
var early []os.Signal

// inTerminal is always true, because only a console sends an interrupt on Windows.
func inTerminal() bool { return true }
