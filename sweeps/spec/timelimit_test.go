package spec

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

const limitedGrid = "method: grid\nprogram: t.py\nparameters: {x: {values: [1, 2]}}\ntime_limit: "

func parseTimeLimit(t *testing.T, source []byte) *Spec {
	t.Helper()
	s, err := Parse(source, "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestTimeLimitForms(t *testing.T) {
	for value, want := range map[string][2]time.Duration{
		"12h":                    {0, 12 * time.Hour},
		"{hard: 12h}":            {0, 12 * time.Hour},
		"{soft: 90}":             {90 * time.Second, 0},
		"{soft: 10h, hard: 12h}": {10 * time.Hour, 12 * time.Hour},
	} {
		s := parseTimeLimit(t, []byte(limitedGrid+value))
		if got := [2]time.Duration{s.SoftTimeLimit, s.TimeLimit}; got != want {
			t.Errorf("%s gives the limits %v, want %v", value, got, want)
		}
	}
}

func TestBadTimeLimits(t *testing.T) {
	for value, want := range map[string]string{
		"{sotf: 1h, hard: 2h}": `unknown key "sotf" in time_limit; did you mean "soft"?`,
		"{soft: soon}":         "time_limit.soft must be a duration",
		"{soft: }":             "time_limit.soft must be a duration",
		"{hard: 0}":            "time_limit.hard must be a duration",
		"{soft: 1h, hard: 1h}": "must be below the hard limit",
	} {
		if _, err := Parse([]byte(limitedGrid+value), "s.yaml"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s gives the error %v, want %q", value, err, want)
		}
	}
}

// A stored sweep may have such a W&B file, but no other file with these limits.
func TestTimeLimitOfAnotherProgram(t *testing.T) {
	const hint = "hint: write time_limit: {soft: 10h, hard: 12h}"
	for _, value := range []string{"{}", "{hours: 2}", "[10h, 12h]"} {
		file := []byte(limitedGrid + value)
		if s := parseTimeLimit(t, file); s.FirstTimeLimit() != 0 || !strings.Contains(fmt.Sprint(s.Mistakes), hint) {
			t.Errorf("%s gives the limit %s, and the mistakes %v", value, s.FirstTimeLimit(), s.Mistakes)
		}
		if source, err := WithTimeLimit(file, "3h"); err != nil || parseTimeLimit(t, source).TimeLimit != 3*time.Hour {
			t.Errorf("--time-limit turns %s into %s, with the error %v", value, source, err)
		}
		if _, err := Parse(bytes.Replace(file, []byte("grid"), []byte("sobol"), 1), "s.yaml"); err == nil {
			t.Errorf("%s is accepted in a file that W&B cannot run", value)
		}
	}
}

func TestTimeLimitFlagKeepsTheSoftLimit(t *testing.T) {
	file := []byte(limitedGrid + "\n  soft: 1h\n  hard: 2h\n")
	source, err := WithTimeLimit(file, "3h")
	if err != nil {
		t.Fatal(err)
	}
	if s := parseTimeLimit(t, source); s.SoftTimeLimit != time.Hour || s.TimeLimit != 3*time.Hour {
		t.Errorf("the file became %s", source)
	}
	if _, err := WithTimeLimit(file, "1h"); err == nil {
		t.Error("a hard limit that equals the soft one is accepted")
	}
	misspelled := limitedGrid + "{sotf: 1h, hard: 2h}"
	if source, _ := WithTimeLimit([]byte(misspelled), "3h"); string(source) != misspelled {
		t.Errorf("the mistake is hidden: %s", source)
	}
}

func TestRaisesTimeLimitOf(t *testing.T) {
	before := parseTimeLimit(t, []byte(limitedGrid+"{soft: 1h, hard: 2h}"))
	for value, want := range map[string]bool{
		"{soft: 1h, hard: 2h}": false, "{soft: 30m, hard: 2h}": false, "1h": false,
		"{soft: 90m, hard: 2h}": true, "{soft: 1h, hard: 3h}": true, "2h": true, "null": true,
	} {
		if got := parseTimeLimit(t, []byte(limitedGrid+value)).RaisesTimeLimitOf(before); got != want {
			t.Errorf("%s: got %t, want %t", value, got, want)
		}
	}
}

func TestDescribeTimeLimitRaise(t *testing.T) {
	s := parseTimeLimit(t, []byte(limitedGrid+"{soft: 1s, hard: 5s}"))
	for used, want := range map[time.Duration]string{
		1200 * time.Millisecond: "raise `time_limit.soft` above the 2s that it has used",
		5 * time.Second:         "raise `soft` and `hard` under `time_limit` above the 5s that it has used",
	} {
		if got := s.DescribeTimeLimitRaise(&sweeps.Sweep{RunTime: used}); got != want {
			t.Errorf("after %s, the hint is %q, want %q", used, got, want)
		}
	}
}
