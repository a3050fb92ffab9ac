package config

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/pflag"
	"github.com/spf13/viper"

	"swath/cli/console"
	"swath/cli/home"
	"swath/coordinator"
	"swath/coordinator/notify"
	"swath/internal/bytesize"
	"swath/internal/shell"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Config is the configuration of a command. Flags override the environment, which overrides the config file, which
// overrides the defaults.
type Config struct {
	home.Route // the home, and the coordinator that the user named

	Data          string   // the dataset directory; may be empty
	Join          string   // HOST:PORT/TOKEN with which a worker joins
	Listen        string   // HOST:PORT that the coordinator listens on
	Advertise     string   // HOST:PORT at which other machines reach the coordinator; empty to detect it
	Slots         int      // of a worker
	SlotsGiven    bool     // the number of slots was set, not guessed
	CPUs          float64  // of a worker; 0 for what the machine has
	Memory        int64    // of a worker, in bytes; 0 for what the machine has
	GPUs          string   // of a worker: all, none, a number, or device=…
	Labels        []string // of a worker, NAME=VALUE each
	Name          string   // of a worker, or the new name of a sweep
	WorkDir       string   // of a worker's trials, if the submitter's directory does not exist there
	WorkDirChosen bool     // it is not just the current directory
	Lease         time.Duration
	Grace         time.Duration
	GraceGiven    bool          // it is not just the default
	DiskReserve   diskReserve   // of the home's disk
	DiskWait      time.Duration // how long a run waits for room on a full disk
	Verbose       bool

	Channels map[string]notify.Channel // of a coordinator, for notifications, by name

	Quotas           map[string]sweeps.Quota // of a coordinator, by user name
	Warnings         []string                // about settings that are probably not meant as they are
	SharedPriorities bool                    // of a coordinator: see dispatch.Config

	HTTP    string // HOST:PORT of the dashboard, or off; empty for the default
	HTTPURL string // the dashboard's address at a reverse proxy; empty for none

	TimeLeft time.Duration // until a worker's machine is taken away; 0 if that is not known
	Address  string        // by which other machines reach this worker's trials; empty to find it out
	IdleExit time.Duration // how long a worker may have no trial before it exits; 0 for no limit

	BackupTo    string        // directory for a coordinator's regular backups; empty for none
	BackupEvery time.Duration // between two of them; 0 for the default

	SharedCheckpoints string // directory on shared storage in which workers keep checkpoints; empty for none

	DataQuota       int64         // bytes of all copies of data on a worker's machine; 0 for the default
	CheckpointEvery time.Duration // the least time between two uploads of a trial's checkpoint
	CheckpointQuota int64         // bytes of all checkpoints of a coordinator; 0 for the default
	LogQuota        int64         // bytes of the output of all trials of a coordinator; 0 for the default
	ArtifactQuota   int64         // bytes of all artifacts of a coordinator; negative for the default
}

// Keys are the keys of the config file, which are also flag names. See [EnvName] for their environment variables.
var Keys = []string{
	"home", "data", "coordinator", "proxy", "join", "listen", "slots", "cpus", "memory", "gpus", "label", "name",
	"address", "workdir", "lease", "grace", "verbose", "checkpoint-every", "checkpoint-quota", "artifact-quota",
	"log-quota", "data-quota", "disk-reserve", "disk-wait", "idle-exit", "time-left", "http", "http-url", "channel", "quota",
	"shared-priorities", "backup-to", "backup-every", "advertise", "shared-checkpoints",
}

// KeysWithoutEnv are the keys that have no environment variable, because it would collide with a variable that trainers
// receive, or make no sense for a whole shell.
var KeysWithoutEnv = []string{"name", "cpus", "memory"}

// AddGlobalFlags adds the flags that every command accepts.
func AddGlobalFlags(f *pflag.FlagSet) {
	f.String("home", "", "store sweeps, results and logs in `DIR`, the swath home directory (SWATH_HOME; default ~/.swath)")
	f.String("data", "", "look for datasets in `DIR` (SWATH_DATA; default data/ in the swath home)")
	f.String("coordinator", "", "use the coordinator at `HOST:PORT` or ssh://HOST (SWATH_COORDINATOR; "+
		"default the one on this swath home, then the one of the last swath login, then "+home.DefaultAddress+")")
	f.Bool("proxy", false, "connect to the coordinator through the proxy in HTTPS_PROXY (SWATH_PROXY)")
	f.String("config", "", "read the config `FILE` (default swath.yaml in the working directory, if it exists)")
	f.BoolP("verbose", "v", false, "print debug log messages")
}

// AddServerFlags adds the flags of commands that run a coordinator.
func AddServerFlags(f *pflag.FlagSet) {
	f.Duration("lease", coordinator.DefaultDispatch().Lease, "time without a heartbeat after which a worker's trials are rescheduled")
	AddChannelFlag(f)
	AddSharedCheckpointsFlag(f)
	f.StringArray("quota", nil, "set a quota as `USER=LIMITS`, such as anna=slots=16,gpus=2,gpu-hours=500; the name everybody sets the default; repeatable")
	f.Bool("shared-priorities", false, "compare sweep priorities across users, not only within each user's sweeps")
	f.String("checkpoint-quota", "", "maximum `SIZE` of all checkpoints, which only resume points may exceed, such as 20GiB (default 10% of the disk, at most 50GiB)")
	f.String("log-quota", "", "maximum `SIZE` of all trial logs, such as 20GiB; above it, long logs of older finished trials are truncated in the middle (default 25% of the disk)")
	f.String("artifact-quota", "", "maximum `SIZE` of all artifacts, such as 20GiB; 0 leaves them on the workers (default 5% of the disk, at most 10GiB)")
}

// AddWorkerFlags adds the flags of commands that run a worker.
func AddWorkerFlags(f *pflag.FlagSet) {
	f.Int("slots", DefaultSlots(), "run `N` trials concurrently; without this flag, at least one per GPU")
	f.String("cpus", "", "use at most `N` CPU cores (default all available)")
	f.String("memory", "", "use at most this `SIZE` of memory, such as 64GiB (default all available)")
	f.String("gpus", "all", "`GPUS` to use: all, none, a count, or device=0,2 with indices or UUIDs")
	f.StringArray("label", nil, "add the label `NAME=VALUE`, which a sweep file can select with requires; repeatable")
	f.Duration("grace", 10*time.Second, "time between SIGTERM and SIGKILL when a trial is stopped")
	f.Duration("checkpoint-every", 10*time.Second, "minimum interval between uploads of a trial's checkpoint")
	AddSharedCheckpointsFlag(f)
	f.String("address", "", "`HOST` name or IP address at which other nodes of a multi-node trial reach this machine (default the address that connects to the coordinator)")
	f.String("data-quota", "", "maximum `SIZE` of cached sweep data, such as 200GiB; the least recently used data is removed first (default 50% of the disk)")
	f.String("workdir", "", "run trials in `DIR` if the submitter's directory does not exist on this machine (default the current directory)")
}

// AddChannelFlag adds --channel, which defines notification channels.
func AddChannelFlag(f *pflag.FlagSet) {
	f.StringArray("channel", nil, "define a notification channel as `NAME=TARGET`, where TARGET is a webhook URL or a shell command; repeatable")
}

// AddSharedCheckpointsFlag adds --shared-checkpoints, which coordinators, workers and the commands that read checkpoints have.
func AddSharedCheckpointsFlag(f *pflag.FlagSet) {
	f.String("shared-checkpoints", "", "keep checkpoints in `DIR` on storage that the workers share, instead of uploading them (default the coordinator's setting)")
}

// AddDiskFlags adds the flags that control the behavior on a full disk.
func AddDiskFlags(f *pflag.FlagSet) {
	f.String("disk-reserve", "", "start no trials while the swath home's disk has less than `SIZE` free, such as 2GiB, 5% or 0 (default 1% of the disk, at most 500MiB)")
}

// DefaultSlots returns the default number of slots of a machine without a GPU: a few concurrent trials that share the
// cores.
func DefaultSlots() int {
	cpus, _ := machineCapacity()
	return SlotsForCPUs(cpus)
}

// SlotsForCPUs returns the default number of slots for a number of CPUs.
func SlotsForCPUs(cpus float64) int { return max(1, min(4, int(cpus))) }

// Read reads the configuration. It is the only use of viper.
func Read(flags *pflag.FlagSet) (Config, error) {
	v := viper.NewWithOptions(viper.WithDecoderRegistry(verbatimDecoder{}))
	v.SetConfigType("yaml")
	for _, key := range Keys {
		if f := flags.Lookup(key); f != nil {
			if err := v.BindPFlag(key, f); err != nil {
				return Config{}, fmt.Errorf("read the flag --%s: %w", f.Name, err)
			}
		}
		if !slices.Contains(KeysWithoutEnv, key) {
			if err := v.BindEnv(key, EnvName(key)); err != nil {
				return Config{}, fmt.Errorf("read the environment: %w", err)
			}
		}
	}
	if err := readConfigFile(v, flags); err != nil {
		return Config{}, err
	}
	r := &settingsReader{v: v, flags: flags}
	cfg := Config{
		Route: home.Route{
			Home: r.text("home"), Coordinator: strings.TrimSpace(r.text("coordinator")), Proxy: r.boolean("proxy"),
			HomeFirst: flags.Changed("home") && !flags.Changed("coordinator"),
		},
		Data: r.text("data"), Join: r.text("join"), Advertise: r.text("advertise"),
		Listen: r.text("listen"), Slots: r.integer("slots"), CPUs: r.cores("cpus"), Memory: r.byteSize("memory"), GPUs: r.text("gpus"), Labels: r.labels("label"),
		Name: r.text("name"), WorkDir: r.text("workdir"),
		Lease: r.duration("lease"), Grace: r.duration("grace"), Verbose: r.boolean("verbose"),
		CheckpointEvery: r.duration("checkpoint-every"), CheckpointQuota: r.byteSize("checkpoint-quota"),
		DataQuota: r.byteSize("data-quota"), SharedCheckpoints: r.text("shared-checkpoints"),
		BackupTo: r.text("backup-to"), BackupEvery: r.duration("backup-every"),
		ArtifactQuota: -1, LogQuota: r.byteSize("log-quota"),
		DiskReserve: defaultReserve, DiskWait: r.duration("disk-wait"), IdleExit: r.duration("idle-exit"), Address: r.text("address"),
		TimeLeft: r.duration("time-left"), HTTP: r.text("http"), HTTPURL: r.text("http-url"),
		Channels: r.channels(), Quotas: r.quotas(), SharedPriorities: r.boolean("shared-priorities"),
	}
	if r.text("artifact-quota") != "" {
		cfg.ArtifactQuota = r.byteSize("artifact-quota")
	}
	if r.text("disk-reserve") != "" {
		cfg.DiskReserve = parseSetting(r, "disk-reserve", "a size such as 2GiB, a percentage of the disk such as 5%, or 0", parseReserve)
	}
	if r.err != nil {
		return Config{}, r.err
	}
	cfg.Warnings = r.warnings
	cfg.SlotsGiven = r.isSet("slots")
	cfg.GraceGiven = r.isSet("grace")
	return cfg.withDefaults(flags)
}

// settingsReader reads and checks values from any source. err is the first mistake.
type settingsReader struct {
	v     *viper.Viper
	flags *pflag.FlagSet
	err   error
	// warnings are about settings that are probably not meant as they are.
	warnings []string
}

// text returns the value of a key as it was written; empty if it is not set.
func (r *settingsReader) text(key string) string {
	switch x := r.v.Get(key).(type) {
	case nil:
		return ""
	case map[string]any, []any:
		r.recordInvalid(key, "a single value")
		return ""
	default:
		return fmt.Sprint(x)
	}
}

// isSet reports whether a flag, the environment or the config file sets the key.
func (r *settingsReader) isSet(key string) bool {
	f := r.flags.Lookup(key)
	isOnCommandLine := f != nil && f.Changed
	return isOnCommandLine || os.Getenv(EnvName(key)) != "" || r.v.InConfig(key)
}

// labels returns the values of a key. A flag may be repeated, a file has a list or a mapping, and the environment has
// words.
func (r *settingsReader) labels(key string) (list []string) {
	list = r.nameValuePairs(key)
	for _, l := range list {
		if name, _, ok := strings.Cut(l, "="); !ok || !isLabelName(name) {
			r.recordInvalid(key, "NAME=VALUE, with a name of letters, digits and underscores")
			return nil
		}
	}
	return list
}

// channels returns the notification channels, by name.
func (r *settingsReader) channels() map[string]notify.Channel {
	channels := map[string]notify.Channel{}
	for _, l := range r.nameValuePairs("channel") {
		name, target, ok := strings.Cut(l, "=")
		if !ok || name == "" {
			r.recordInvalid("channel", "NAME=TARGET, where TARGET is a webhook URL or a shell command")
			return nil
		}
		c, err := notify.ParseChannel(target)
		if err != nil && r.err == nil {
			r.err = fmt.Errorf("channel %s: %w", name, err) // without the target, which may be a secret
		}
		channels[name] = c
	}
	return channels
}

// quotas returns the quotas, by user name.
func (r *settingsReader) quotas() map[string]sweeps.Quota {
	limits := map[string]sweeps.Quota{}
	for _, l := range r.nameValuePairs("quota") {
		name, text, _ := strings.Cut(l, "=")
		q, err := sweeps.ParseQuota(text)
		if name == "" || err != nil {
			r.recordInvalid("quota", "USER=LIMITS, with limits such as slots=16,gpus=2,gpu-hours=500")
			return nil
		}
		limits[name] = q
	}
	return limits
}

// nameValuePairs returns the values of a key that has several, as NAME=VALUE.
func (r *settingsReader) nameValuePairs(key string) (list []string) {
	switch x := r.v.Get(key).(type) {
	case nil: // not set
	case []any:
		for _, v := range x {
			list = append(list, fmt.Sprint(v))
		}
	case []string:
		list = x
	case string:
		list = strings.Fields(x)
	default:
		r.recordInvalid(key, "a list of NAME=VALUE")
	}
	return list
}

// isLabelName reports whether a label's name works in expressions, as labels.NAME.
func isLabelName(name string) bool {
	for i, c := range name {
		if c != '_' && !unicode.IsLetter(c) && (i == 0 || !unicode.IsDigit(c)) {
			return false
		}
	}
	return name != ""
}

func (r *settingsReader) integer(key string) int {
	return parseSetting(r, key, "an integer", strconv.Atoi)
}

func (r *settingsReader) duration(key string) time.Duration {
	return parseSetting(r, key, "a duration such as 30s or 5m", time.ParseDuration)
}

func (r *settingsReader) byteSize(key string) int64 {
	n := parseSetting(r, key, "a size such as 20GiB or 500MB", bytesize.Parse)
	if n > 0 && n < 1<<20 {
		r.warnings = append(r.warnings, fmt.Sprintf("%s: %s is less than 1MiB\nhint: add a unit, as in %[2]sGiB", key, r.text(key)))
	}
	return n
}

func (r *settingsReader) cores(key string) float64 {
	const want = "a number of cores above 0, such as 16 or 2.5"
	n := parseSetting(r, key, want, func(text string) (float64, error) { return strconv.ParseFloat(text, 64) })
	if r.text(key) != "" && !(n > 0 && n <= 1<<20) {
		r.recordInvalid(key, want)
	}
	return n
}

func (r *settingsReader) boolean(key string) bool {
	return parseSetting(r, key, "true or false", strconv.ParseBool)
}

func parseSetting[T any](r *settingsReader, key, want string, parse func(string) (T, error)) T {
	var none T
	text := r.text(key)
	if text == "" {
		return none
	}
	x, err := parse(text)
	if err != nil {
		r.recordInvalid(key, want)
		return none
	}
	return x
}

// recordInvalid records a mistake in a value, with the flag, variable or file that set it.
func (r *settingsReader) recordInvalid(key, want string) {
	if r.err != nil {
		return
	}
	env := EnvName(key)
	switch f := r.flags.Lookup(key); {
	case f != nil && f.Changed:
		r.err = fmt.Errorf("--%s %s: expected %s", f.Name, f.Value, want)
	case os.Getenv(env) != "" && !slices.Contains(KeysWithoutEnv, key):
		r.err = fmt.Errorf("environment variable %s=%s: expected %s", env, os.Getenv(env), want)
	default:
		r.err = fmt.Errorf("config file %s: %s: expected %s, not %v", r.v.ConfigFileUsed(), key, want, r.v.Get(key))
	}
}

// verbatimDecoder decodes a config file for viper. It keeps each value as the text that the user wrote.
type verbatimDecoder struct{}

// Decoder returns the decoder of every format: there is one.
func (verbatimDecoder) Decoder(string) (viper.Decoder, error) { return verbatimDecoder{}, nil }

// Decode adds the file's settings to v. A mapping becomes a list of NAME=VALUE, for viper changes the case of keys.
func (verbatimDecoder) Decode(source []byte, v map[string]any) error {
	texts, err := spec.ParseYAMLAsStrings(source)
	for key, x := range texts {
		if m, ok := x.(map[string]any); ok {
			var list []any
			for _, name := range slices.Sorted(maps.Keys(m)) {
				list = append(list, fmt.Sprintf("%s=%v", name, m[name]))
			}
			x = list
		}
		v[key] = x
	}
	var at *spec.FileError
	if errors.As(err, &at) {
		return fmt.Errorf("line %d: %s", at.Line, at.Message)
	}
	return err
}

// IsConfigFile reports whether source contains only configuration keys. A name alone does not count, because sweep
// files also have one.
func IsConfigFile(source []byte) bool {
	texts, err := spec.ParseYAMLAsStrings(source)
	delete(texts, "name")
	for key := range texts {
		if !slices.Contains(Keys, key) {
			return false
		}
	}
	return err == nil && len(texts) > 0
}

// EnvName returns the environment variable of a key.
func EnvName(key string) string { return "SWATH_" + strings.ToUpper(strings.ReplaceAll(key, "-", "_")) }

func readConfigFile(v *viper.Viper, flags *pflag.FlagSet) error {
	file, err := flags.GetString("config")
	if err != nil {
		return err
	}
	named := file != ""
	if !named {
		file = "swath.yaml"
	}
	v.SetConfigFile(file)
	err = v.ReadInConfig()
	switch {
	case errors.Is(err, fs.ErrNotExist) && !named:
		return nil
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("config file %s does not exist", file)
	case err != nil:
		var parse viper.ConfigParseError
		if errors.As(err, &parse) {
			err = parse.Unwrap()
		}
		return fmt.Errorf("config file %s is invalid: %s\nhint: write one `key: value` line per setting", file, strings.Join(strings.Fields(console.WithoutPath(err).Error()), " "))
	}
	if v.InConfig("method") || v.InConfig("parameters") {
		if named {
			return fmt.Errorf("--config %s is a sweep file, not a config file\nhint: run it with `swath run %s`", file, shell.Quote(file))
		}
		return v.ReadConfig(strings.NewReader("")) // a sweep file may be named swath.yaml
	}
	for _, key := range v.AllKeys() {
		if v.InConfig(key) && !slices.Contains(Keys, key) {
			return fmt.Errorf("config file %s has the unknown key %q\nhint: the keys are %s", file, key, strings.Join(Keys, ", "))
		}
	}
	return nil
}

// withDefaults sets the defaults that depend on the system or on other settings, and checks the values.
func (c Config) withDefaults(flags *pflag.FlagSet) (Config, error) {
	if c.Home == "" {
		user, err := os.UserHomeDir()
		if err != nil {
			return c, fmt.Errorf("cannot find your home directory (%w)\nhint: choose a directory for swath's files with --home DIR", err)
		}
		c.Home = filepath.Join(user, ".swath")
	}
	var err error
	if c.Home, err = absolutePath(c.Home); err != nil {
		return c, fmt.Errorf("home %s: %w", c.Home, err)
	}
	if c.Data == "" {
		c.Data = filepath.Join(c.Home, "data")
	} else if c.Data, err = absolutePath(c.Data); err != nil {
		return c, fmt.Errorf("data directory %s: %w", c.Data, err)
	}
	if c.SharedCheckpoints != "" && !strings.HasPrefix(c.SharedCheckpoints, "/") { // a Windows coordinator may name a path of Linux workers
		if c.SharedCheckpoints, err = absolutePath(c.SharedCheckpoints); err != nil {
			return c, fmt.Errorf("shared checkpoint directory %s: %w", c.SharedCheckpoints, err)
		}
	}
	if flags.Lookup("slots") != nil && c.Slots < 1 {
		return c, fmt.Errorf("--slots %d: a worker needs at least one slot", c.Slots)
	}
	if flags.Lookup("lease") != nil && c.Lease < time.Second {
		return c, fmt.Errorf("--lease %s: must be at least 1s", c.Lease)
	}
	if flags.Lookup("checkpoint-every") != nil && c.CheckpointEvery <= 0 {
		return c, fmt.Errorf("--checkpoint-every %s: must be more than 0", c.CheckpointEvery)
	}
	if c.IdleExit < 0 {
		return c, fmt.Errorf("--idle-exit %s: expected a duration such as 10m, or 0 for never", c.IdleExit)
	}
	if c.Grace < 0 {
		return c, fmt.Errorf("--grace %s: must be 0 or more", c.Grace)
	}
	c.WorkDirChosen = c.WorkDir != ""
	if !c.WorkDirChosen {
		c.WorkDir, err = os.Getwd()
	} else {
		c.WorkDir, err = absolutePath(c.WorkDir)
	}
	if err != nil {
		return c, fmt.Errorf("working directory: %w", err)
	}
	return c, nil
}

// absolutePath makes a path absolute. It also expands ~, because no shell does that for config files and environment
// variables.
func absolutePath(path string) (string, error) {
	if rest, ok := strings.CutPrefix(path, "~/"); ok || path == "~" {
		user, err := os.UserHomeDir()
		if err != nil {
			return path, err
		}
		path = filepath.Join(user, strings.TrimPrefix(rest, "~"))
	}
	return filepath.Abs(path)
}
