package memo

import (
	"errors"
	"testing"
)

func TestLazyKeepsOnlyCurrentValues(t *testing.T) {
	var m Lazy[string, int]
	load := func(v int, err error, meanwhile func()) int {
		got, _ := m.Load("key", func() (int, error) { meanwhile(); return v, err })
		return got
	}
	nothing := func() {}
	load(1, errors.New("unreadable"), nothing)
	load(2, nil, func() { m.ForgetFunc(func(key string) bool { return key == "key" }) })
	if first, second := load(3, nil, nothing), load(4, nil, nothing); first != 3 || second != 3 {
		t.Errorf("after an error and an outdated value, the cache returns %d and %d, want 3 twice", first, second)
	}
}
