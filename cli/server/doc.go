// Package server runs a coordinator, a worker or the dashboard in this process, according to the configuration and to what this
// machine offers. Both the long-running commands and `swath run` use it.
//
// Without a coordinator, `swath ui` opens the home only for the duration of each request. If a request adds trials, a child process runs them
// with `swath resume` (idlehome.go).
package server
