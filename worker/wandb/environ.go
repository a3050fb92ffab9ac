package wandb

import (
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// Trial is what the client and the server need to know about a trial.
type Trial struct {
	Key    string // names the trial in the server's paths; whoever knows it can report for the trial
	Sweep  string // an id
	Config string // the file with what Config returns
	Dir    string // where the client puts its directory
	Report string // the report file, where the metrics go
	Params sweeps.Params
	// EarlierArtifactDir returns the artifacts that earlier attempts of the trial left on this machine; empty for none.
	EarlierArtifactDir func() string
}

// destinationVars are the variables by which a user says where the client reports.
var destinationVars = []string{"WANDB_BASE_URL", "WANDB_API_KEY", "WANDB_IDENTITY_TOKEN_FILE", "WANDB_MODE"}

// dummyKey has the form of an API key: the client requires one, and our server ignores it.
const dummyKey = "0000000000000000000000000000000000000000"

// Environ returns the variables by which the client finds its parameters and the server. It starts
// the server if necessary. Variables that the user has set, for the worker or in the sweep file
// (added), stay as they are. If the user has set where the client reports, the client keeps that
// destination and its directory.
func (s *Server) Environ(t Trial, added []string) ([]string, error) {
	env := make([]string, 0, 12)
	set := func(name, value string) {
		if _, taken := lookupEnv(name, added); !taken {
			env = append(env, name+"="+value)
		}
	}
	set("WANDB_SWEEP_PARAM_PATH", t.Config)
	set("WANDB_X_TRANSACTION_LOG_FLUSH_INTERVAL", "0.5") // seconds; less than the transmit interval, see readStepAxes
	if dir, taken := lookupEnv("WANDB_DIR", added); taken {
		s.userDirs.Store(t.Key, dir)
	}
	for _, name := range destinationVars {
		if _, taken := lookupEnv(name, added); taken {
			return env, nil
		}
	}
	if s.logins.isLoggedIn(added) {
		return env, nil
	}
	url, err := s.registerTrial(t)
	if err != nil {
		return env, err
	}
	set("WANDB_BASE_URL", url)
	set("WANDB_API_KEY", dummyKey)
	set("WANDB_MODE", "online")
	set("WANDB_SWEEP_ID", t.Sweep)
	set("WANDB_DIR", t.Dir)
	set("WANDB_ARTIFACT_DIR", filepath.Join(filepath.Dir(t.Dir), "downloads")) // of each trial its own, as all have a version v0
	set("WANDB_ERROR_REPORTING", "false")                                      // it would go to W&B
	set("WANDB_SILENT", "true")
	set("WANDB_X_DISABLE_STATS", "true")
	set("WANDB_X_FILE_STREAM_TRANSMIT_INTERVAL", "1") // seconds
	return append(env, noProxyEnv(added)...), nil
}

// UserDir returns the WANDB_DIR that the user has set for a trial, if any.
func (s *Server) UserDir(key string) string {
	stored, _ := s.userDirs.Load(key)
	if dir, ok := stored.(string); ok {
		return dir
	}
	return os.Getenv("WANDB_DIR") // an earlier agent may have started the trial
}

// netrcAccountPattern matches the entry of a server of W&B in a netrc file. The client also notes logins at our own server there, which is 127.0.0.1.
var netrcAccountPattern = lazyregexp.New(`\bmachine\s+\S*(?:wandb|coreweave)`)

// loginCache knows who has logged in with `wandb login`. The answer is cached for a second, so that short trials
// do not each read the files. The zero value is ready for use.
type loginCache struct {
	mu         sync.Mutex
	checkedAt  time.Time
	files      [2]string // the files that were read
	hasAccount bool
}

// isLoggedIn reports whether the client has a key of an account. The runs of such a user go to the account:
// somebody may look at them there.
func (a *loginCache) isLoggedIn(added []string) bool {
	var files [2]string
	if file, set := lookupEnv("NETRC", added); set {
		files[0] = file
	} else if home, _ := lookupEnv("HOME", added); home != "" {
		files = [2]string{filepath.Join(home, ".netrc"), filepath.Join(home, "_netrc")}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if files == a.files && time.Since(a.checkedAt) < time.Second {
		return a.hasAccount
	}
	a.checkedAt, a.files = time.Now(), files
	a.hasAccount = slices.ContainsFunc(files[:], func(file string) bool {
		b, err := os.ReadFile(file)
		return err == nil && netrcAccountPattern().Match(b)
	})
	return a.hasAccount
}

// noProxyEnv keeps the client from asking a proxy for the server, where the environment names one.
func noProxyEnv(added []string) []string {
	for _, proxy := range []string{"http_proxy", "HTTP_PROXY", "all_proxy", "ALL_PROXY"} {
		if v, _ := lookupEnv(proxy, added); v == "" {
			continue
		}
		except, _ := lookupEnv("no_proxy", added)
		if except == "" {
			except, _ = lookupEnv("NO_PROXY", added)
		}
		if except != "" {
			except += ","
		}
		except += loopbackHost
		return []string{"no_proxy=" + except, "NO_PROXY=" + except}
	}
	return nil
}

// lookupEnv returns a variable of the trial's environment: one that was added, or the worker's.
func lookupEnv(name string, added []string) (value string, ok bool) {
	for _, kv := range added {
		if n := len(name); len(kv) > n && kv[n] == '=' && kv[:n] == name {
			value, ok = kv[n+1:], true // the last counts
		}
	}
	if ok {
		return value, true
	}
	return os.LookupEnv(name)
}
