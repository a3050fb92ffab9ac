package launch

// controlDir returns "", because OpenSSH for Windows cannot share connections.
func controlDir() string { return "" }
