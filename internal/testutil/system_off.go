//go:build !system

package testutil

const system = false
