//go:build !unix

package keeper

import "errors"

// Spawn starts no keeper: on this system a process cannot be made to outlive another's console.
func Spawn(string, string, bool) (*Client, error) {
	return nil, errors.New("start a keeper: this system does not support it")
}
