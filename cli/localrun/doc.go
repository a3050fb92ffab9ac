// Package localrun runs a sweep to its end on this machine, and decides whether a run starts a new sweep or resumes one.
//
// If a coordinator already serves the home, the sweep is submitted to it. Otherwise this process starts a coordinator and a worker. It also
// takes over if the other process ends first. After a login over SSH, the sweep runs on that coordinator instead.
//
// A sweep gets a snapshot of its code as soon as other machines may run it (remoteworkers.go).
package localrun
