package home

import (
	"strings"
	"testing"
)

func TestPastedToken(t *testing.T) {
	t.Parallel()
	const addr = "gpu-box:7420"
	token := strings.Repeat("k3", 16) + "." + strings.Repeat("5u", 16)
	join := addr + "/" + token
	for _, text := range []string{
		join, join + " ", join + "\r", join + "\r\n", "\t " + join, "\ufeff" + join, join + "\u00a0", join + ".", `"` + join + `"`, "`" + join + "`",
		join[:40] + "\n  " + join[40:], join[:40] + "\u200b" + join[40:], "swath login " + join, "swath worker --join " + join + "\n",
	} {
		if gotAddr, got, err := splitAddressAndToken(text); err != nil || gotAddr != addr || got != token {
			t.Errorf("splitAddressAndToken(%q) = %q, %q, %v", text, gotAddr, got, err)
		}
	}
	for _, text := range []string{join[:len(join)-1], join + "x", addr + "/" + token[1:], addr + "/" + token[:32], addr + "/", join[:len(join)-1] + "1"} {
		if _, _, err := splitAddressAndToken(text); err == nil || !strings.Contains(err.Error(), "the token is incomplete") || strings.Contains(err.Error(), "k3k3") {
			t.Errorf("splitAddressAndToken(%q): error %v, want one about the token that does not quote it", text, err)
		}
	}
}
