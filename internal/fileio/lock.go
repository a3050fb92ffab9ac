package fileio

import "errors"

// ErrLocked says that another process has locked the file.
var ErrLocked = errors.New("locked by another process")
