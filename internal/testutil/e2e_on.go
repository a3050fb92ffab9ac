//go:build e2e

package testutil

const e2e = true
