package shell

import "testing"

func TestQuote(t *testing.T) {
	const want = `--lr=0.1 '' 'a b' '$HOME' 'it'\''s'`
	if got := Quote("--lr=0.1", "", "a b", "$HOME", "it's"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
