package sshhosts

import (
	"context"
	"os"
	"sync"
)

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
