package api_test

import (
	"maps"
	"testing"

	"swath/coordinator/storetest"
	"swath/proto/wire"
	"swath/sweeps"
)

// A digest would confirm a guess of a secret that swath has not recognized.
func TestViewersGetNoDigestsOfASweepWithoutSecrets(t *testing.T) {
	_, client := serve(t, storetest.NewMem())
	s := submission("s", 1)
	s.Written = sweeps.KeyDigests{"method": "1234"}
	if _, err := client.Submit(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	viewer := wire.WithoutSecrets(t.Context())
	if st, err := client.Sweep(viewer, "s"); err != nil || len(st.Written) > 0 {
		t.Errorf("a viewer gets %+v, %v", st.Sweep, err)
	}
	if list, err := client.Sweeps(viewer); err != nil || len(list) != 1 || len(list[0].Written) > 0 {
		t.Errorf("a viewer's list is %+v, %v", list, err)
	}
	err := client.Watch(viewer, "s", func(p *sweeps.Progress) bool {
		if len(p.Written) > 0 {
			t.Errorf("a viewer who watches gets %v", p.Written)
		}
		return false
	})
	if err != nil {
		t.Fatal(err)
	}
	if st, err := client.Sweep(t.Context(), "s"); err != nil || !maps.Equal(st.Written, s.Written) {
		t.Errorf("the owner gets %+v, %v", st.Sweep, err)
	}
}
