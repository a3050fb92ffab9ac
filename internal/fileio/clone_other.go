//go:build !darwin && !linux

package fileio

import "errors"

// Clone always fails on this system.
func Clone(string, string) error { return errors.ErrUnsupported }
