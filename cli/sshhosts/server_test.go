package sshhosts

import "testing"

func TestOnNamesOneOfTheHosts(t *testing.T) {
	hosts := []hostRecord{{Host: "anna@gpu1"}, {Host: "gpu2"}, {Host: "ssh://root@pod:1"}, {Host: "ssh://root@twin:1"}, {Host: "ssh://root@twin:2"}}
	for on, want := range map[string]string{
		"gpu1": "anna@gpu1", "ssh://gpu2/": "gpu2", "login": "login", "bob@gpu1": "bob@gpu1",
		"pod": "ssh://root@pod:1", "root@pod": "ssh://root@pod:1", "root@twin:2": "ssh://root@twin:2", "ssh root@twin -p 2": "ssh://root@twin:2",
		"twin": "", "gpu1 gpu2": "", "ssh://": "", "ssh://gpu1/srv/swath": "",
	} {
		if h, err := serverHost(on, hosts); (err != nil) != (want == "") || err == nil && h.Host != want {
			t.Errorf("--on %s: got %q, %v; want %q", on, h.Host, err, want)
		}
	}
}
