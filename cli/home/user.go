package home

import (
	"os"
	"os/user"
)

// FixedUserName replaces the system's name of the user, unless it is empty. Only tests set it.
var FixedUserName string

// UserName returns the system's name of the user; empty if unknown.
func UserName() string {
	if FixedUserName != "" {
		return FixedUserName
	}
	if u, err := user.Current(); err == nil {
		return u.Username
	}
	return os.Getenv("USER")
}
