//go:build system

package schedulers_test

import (
	"crypto/rand"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// startRay starts a Ray node with two simulated GPUs and token authentication.
func startRay(t *testing.T) {
	t.Helper()
	home := os.Getenv("HOME")
	write(t, filepath.Join(home, "nvidia-smi"), `#!/bin/sh
case $1 in --query-gpu=index*) printf '%s, NVIDIA H200, 143771, 0\n' '0, GPU-aaaa, 00000000:01:00.0' '1, GPU-bbbb, 00000000:02:00.0' ;; esac
`)
	// Without this file, Ray probes cloud metadata addresses, even if usage statistics are off.
	write(t, filepath.Join(home, "ray_bootstrap_config.yaml"), "provider: {type: local}\n")
	for name, value := range map[string]string{
		"PATH":                              home + ":" + filepath.Dir(rayPython) + ":" + os.Getenv("PATH"),
		"RAY_USAGE_STATS_ENABLED":           "0",
		"RAY_USAGE_STATS_REPORT_URL":        "disabled:", // Ray reports that statistics are off; no request can have this scheme
		"RAY_ENABLE_WINDOWS_OR_OSX_CLUSTER": "0",         // otherwise, Ray finds its address by connecting a socket to a public DNS server
		"RAY_AUTH_MODE":                     "token",
		"PIP_DISABLE_PIP_VERSION_CHECK":     "1",
		"HF_TOKEN":                          secret, // jobs inherit the node's environment
		"RAY_AUTH_TOKEN":                    rand.Text(),
		// A busy machine must not fail the test.
		"RAY_memory_monitor_refresh_ms":                      "0",
		"RAY_DASHBOARD_STARTUP_TIMEOUT_S":                    "240",
		"RAY_DASHBOARD_SUBPROCESS_MODULE_WAIT_READY_TIMEOUT": "240",
		"RAY_gcs_server_port_wait_time_s":                    "240",
		"RAY_agent_register_timeout_ms":                      "240000",
		"RAY_worker_register_timeout_seconds":                "240",
		"RAY_health_check_failure_threshold":                 "100",
		"RAY_enable_worker_prestart":                         "0",
	} {
		t.Setenv(name, value)
	}
	// Some of Ray's own limits for starting are fixed. After a failure, it ends the processes that it has started.
	for attempt := 1; ; attempt++ {
		out, err := try(t, "ray", "start", "--head", "--node-ip-address=127.0.0.1", "--num-cpus=2", "--num-gpus=2", "--memory=4000000000",
			"--object-store-memory=80000000", "--disable-usage-stats")
		if err == nil {
			return
		}
		if t.Log(out); attempt == 3 {
			t.Fatalf("Ray did not start: %v", err)
		}
	}
}

// callRay calls the Jobs API. Ray's own command would take seconds to start.
func callRay(t *testing.T, method, path string, result any) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, "http://127.0.0.1:8265/api/jobs/"+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+os.Getenv("RAY_AUTH_TOKEN"))
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }() // it was only read
	if err := json.NewDecoder(resp.Body).Decode(result); err != nil {
		t.Fatalf("%s %s: %s: %v", method, path, resp.Status, err)
	}
}

type rayJob struct {
	ID         string `json:"submission_id"`
	Status     string
	RuntimeEnv struct {
		Variables map[string]string `json:"env_vars"`
	} `json:"runtime_env"`
}

func TestRay(t *testing.T) {
	if rayPython == "" {
		t.Skip("set SWATH_RAY to a Python that has ray[default]")
	}
	if !isolated(t) {
		return
	}
	startRay(t)
	home := os.Getenv("HOME")
	write(t, filepath.Join(home, "requirements.txt"), "")
	if err := os.Mkdir(filepath.Join(home, "images"), 0o755); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(home, "images", "cat"), "meow")
	launcher := follow(t, block(t, "ray.md", "sh"), block(t, "ray.md", "yaml"))
	var stopped rayJob
	var id string
	gpus := interrupt(t, func(worker string) {
		id = strings.TrimPrefix(worker, "ray-")
		callRay(t, http.MethodPost, id+"/stop", &struct{}{})
	})
	if len(slices.Compact(slices.Clone(gpus))) != 2 || slices.ContainsFunc(gpus, func(s string) bool { return s == "gpus=" || strings.Contains(s, ",") }) {
		t.Errorf("the trials did not get one GPU each: %v", gpus)
	}
	testutil.WaitUntil(t, "Ray to report the job as stopped", func() bool {
		callRay(t, http.MethodGet, id, &stopped)
		return stopped.Status == "STOPPED"
	})

	if got := stopped.RuntimeEnv.Variables["RAY_JOB_STOP_WAIT_TIME_S"]; got != "180" {
		t.Errorf("Ray waits %s seconds for a stopped job, want the sweep's grace and a minute", got)
	}

	// The tokens that other users can read are of no use to them, although only the node's first job needed its own.
	var jobs []rayJob
	checked, results := 0, harness.RunInProcess(t, "results", "lr-search", "--format", "jsonl").Out
	callRay(t, http.MethodGet, "", &jobs)
	for _, job := range jobs {
		join := job.RuntimeEnv.Variables["SWATH_JOIN"]
		if job.ID != id && !strings.Contains(results, job.ID) {
			continue // its worker may not have connected yet
		}
		checked++
		if o := harness.RunInProcess(t, "worker", "--join", join, "--home", t.TempDir(), "--idle-exit", "1s"); join == "" || o.Code == 0 || !strings.Contains(o.Err, "token") {
			t.Errorf("the token of job %s is still valid:\n%s", job.ID, o.Transcript())
		}
	}
	if checked < 2 {
		t.Errorf("fewer than two of the jobs %+v ran a trial", jobs)
	}

	killSupervisor(t)
	stuck(t, launcher, func(string) {}, "no Ray node has CPU=64")
	launcher.Stop().Want(t, 0)
	// With an empty Authorization header, as behind a proxy that removes it, Ray reads its own.
	t.Setenv("RAY_JOB_HEADERS", `{"Authorization": ""}`)
	harness.RunInProcess(t, "launch", "ray", "http://127.0.0.1:8265", "--once").Want(t, 0)
	t.Setenv("RAY_AUTH_TOKEN", "")
	if o := harness.RunInProcess(t, "launch", "ray", "http://127.0.0.1:8265", "--once").WantStderr(t, "refused access", "RAY_AUTH_TOKEN"); o.Code == 0 {
		t.Errorf("a launcher without Ray's token succeeded:\n%s", o.Transcript())
	}
}
