//go:build !linux

package sharedfiles

// notifier polls, because this system does not report completed writes.
type notifier struct{ *poller }

func newNotifier(_ func(path string, isDir bool), rescan func()) *notifier {
	return &notifier{newPoller(rescan)}
}

func (*notifier) watch(string) {}
