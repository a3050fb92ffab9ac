// Package progress follows a sweep until it ends, and then prints its results. It shows a live view on a terminal, log lines in a
// pipe, or JSON events, estimates the time left, and reconnects if the coordinator restarts.
package progress
