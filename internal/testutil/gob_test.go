package testutil

import (
	"testing"
	"time"
)

func TestGobFields(t *testing.T) {
	type class string
	type Base struct{ ID uint8 }
	type message struct {
		Base
		Next    *message
		At      time.Time
		Class   class
		Content []byte
		Sizes   map[string][2]int32
		Parts   []*struct{ Share float32 }
		Done    func()
		private bool
	}
	const want = `m.At self-encoded
m.Base.ID uint
m.Class string
m.Content bytes
m.Next recursive
m.Parts[].Share float
m.Sizes[key] string
m.Sizes[value][2] int
`
	if got := GobFields("m", message{private: true}); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
