package memo_test

import (
	"testing"

	"swath/internal/memo"
)

// A memo that is full begins anew, and so never has more values than it may.
func TestMemoIsBounded(t *testing.T) {
	m := memo.Cache[int, int]{MaxEntries: 3}
	for i := range 3 {
		m.Put(i, i)
	}
	m.Put(2, 7)
	if v, has := m.Get(2); !has || v != 7 {
		t.Errorf("the value is %d, %t", v, has)
	}
	if v := m.GetOrCompute(0, func() int { return 9 }); v != 0 {
		t.Errorf("a known value was made again: %d", v)
	}
	if v := m.GetOrCompute(5, func() int { return 9 }); v != 9 {
		t.Errorf("the first value is %d", v)
	}
	if _, has := m.Get(1); has {
		t.Error("a fourth value was added to three")
	}
	m.Forget(5)
	if _, has := m.Get(5); has {
		t.Error("a forgotten value is there")
	}
}
