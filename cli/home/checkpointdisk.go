package home

// StoresCheckpointsInHome reports whether a client's coordinator is that of this home, and keeps checkpoints there instead of on shared storage.
func (r Route) StoresCheckpointsInHome(c *Client) bool {
	return InUse(r.Home) && IsOwnAddress(r.Home, c.Addr) && readLine(sharedCheckpointsFile(r.Home)) == ""
}
