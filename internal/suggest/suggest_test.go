package suggest

import "testing"

func TestNearest(t *testing.T) {
	commands := []string{"logs", "ls", "plan", "results", "resume", "rm", "run", "status", "submit"}
	for word, want := range map[string]string{
		"result": "results", "log": "logs", "resum": "resume", "res": "resume", "rnu": "run", "stats": "status", "Log": "logs", "l": "ls",
		"logs": "", "xyzzy": "", "": "", "r": "rm",
	} {
		if got := Nearest(word, commands); got != want {
			t.Errorf("the nearest to %q is %q, want %q", word, got, want)
		}
	}
}

func TestDidYouMean(t *testing.T) {
	keys := []string{"method", "metric", "metrics", "parameters", "run_cap"}
	for word, want := range map[string]string{
		"metod": "method", "metirc": "metric", "Parameters": "parameters", "runcap": "run_cap", "xyz": "", "method": "",
		"ｍｅｔｈｏｄ": "method", "ｇｒｉｄ": "", "приз": "",
	} {
		if got := Closest(word, keys); got != want {
			t.Errorf("%q is taken for %q, want %q", word, got, want)
		}
	}
}
