package home

import (
	"os"
	"os/user"
)

// UserName returns the system's name of the user; empty if unknown.
func UserName() string {
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return os.Getenv("USER")
}
