//go:build system

package testutil

const system = true
