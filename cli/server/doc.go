// Package server runs a coordinator, a worker or the dashboard in this process, according to the configuration and to what this
// machine offers. Both the long-running commands and `swath run` use it.
package server
