//go:build !linux

package warm

import "os"

// Templates are the templates of this process. There are none on this system.
type Templates struct{}

// Close does nothing.
func (*Templates) Close() {}

// Start starts a process like [os.StartProcess].
func (*Templates) Start(path string, argv []string, attr *os.ProcAttr, _ <-chan struct{}) (p *os.Process, how string, err error) {
	p, err = os.StartProcess(path, argv, attr)
	return p, "started normally: preloaded imports require Linux", err
}
