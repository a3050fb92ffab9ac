package sweeps

import (
	"errors"
	"strings"
	"testing"
)

func TestCheckName(t *testing.T) {
	for _, good := range []string{"a", "vit-patch_size.v2", "0", "学习率", "größe", "हिन्दी", "модель-2", strings.Repeat("n", maxNameBytes)} {
		if err := CheckName(good); err != nil {
			t.Error(err)
		}
	}
	for _, bad := range []string{"", "-a", ".a", "_a", "a b", "a/b", "a\n", "a\u202eb", "a\u00a0b", "a’b", "$a", "a;b", "a\xff", "\u0308a", "🚀", strings.Repeat("n", maxNameBytes+1)} {
		if err := CheckName(bad); !errors.Is(err, ErrInvalid) {
			t.Errorf("%q: %v", bad, err)
		}
	}
}
