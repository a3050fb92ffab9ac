// Package console writes to terminals and pipes: live lines that are redrawn, download progress, and numbers, sizes and durations
// as text. It removes escape sequences from text that quotes user data.
package console
