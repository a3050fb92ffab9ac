package sshhosts

import (
	"context"
	"os"
	"sync"
)

// maxLogins is below the ten pending logins at which sshd, such as that of a jump host, starts to drop connections (MaxStartups).
const maxLogins = 8

// forEachHost calls visit concurrently for the hosts, at most maxLogins at a time, and waits for all calls.
func forEachHost(hosts []hostRecord, visit func(i int, h hostRecord)) {
	var wg sync.WaitGroup
	logins := make(chan struct{}, maxLogins)
	for i, h := range hosts {
		logins <- struct{}{}
		wg.Go(func() {
			visit(i, h)
			<-logins
		})
	}
	wg.Wait()
}

// passwordPromptLock lets the hosts that ask for a password take turns. Concurrent prompts would restore each other's terminal settings, and echo it.
type passwordPromptLock struct {
	mu    sync.Mutex
	hosts int
}

// acquire returns when a host may be contacted. The caller calls done after its last ssh command.
func (p *passwordPromptLock) acquire(ctx context.Context, h hostRecord) (done func()) {
	if p.hosts < 2 || !hasTerminal() || !h.ssh().NeedsPrompt(ctx) {
		return func() {}
	}
	p.mu.Lock()
	return p.mu.Unlock
}

// hasTerminal reports whether ssh could prompt. It does so even if the standard streams are redirected.
func hasTerminal() bool {
	tty, err := os.Open("/dev/tty")
	return err == nil && tty.Close() == nil
}
