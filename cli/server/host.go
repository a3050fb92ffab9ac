package server

import (
	"swath/cli/app"
	"swath/sweeps"
	"swath/worker"
	"swath/worker/upload"
)

// Host starts servers in this process.
type Host struct {
	*app.App
	Insecure bool // serve without TLS and authentication
	// ServesLoginNodes makes the dashboard reachable for `swath ui` on other machines that share the home.
	ServesLoginNodes bool
	HideTokens       bool                  // print no tokens, because others can read the output
	Advertise        string                // the address of --advertise; empty for none
	RestoreSource    string                // the backup of --restore; empty for none
	Standalone       bool                  // see home.Options
	runCoordinator   worker.RunCoordinator // nil unless the worker is in its coordinator's process
	linker           upload.Linker         // likewise

	CoordinatorID string                     // see worker.Config
	DrainReason   func(sweeps.Worker) string // see coordinator.Config
}

// NewHost returns the Host of an invocation.
func NewHost(a *app.App) *Host {
	return &Host{App: a}
}
