package home

// IsLongLivedCoordinator reports whether a client's coordinator keeps running when its sweeps have ended, unlike that of a `swath run`.
func (r Route) IsLongLivedCoordinator(c *Client) bool {
	ofRun, _ := addressFromThisMachine(readLine(runAddressFile(r.Home)), CoordinatorMachine(r.Home)) // the client is not of a run that it cannot reach
	return !c.Offline && c.Addr != ofRun
}
