package exec

import (
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"swath/scrape"
	"swath/scrape/logmetrics"
	"swath/sweeps"
	"swath/trainer/protocol"
)

// Follower is the one way to an attempt's metrics. It parses each byte of the output once, however many [Tail]s read the values. It needs
// nothing but the files: the attempt may still run, or have ended long ago under another worker. It is safe for concurrent use.
type Follower struct {
	dir     string
	rules   []scrape.Rule
	parsers func() ([2]*scrape.Parser, error) // of standard output and standard error; a silent attempt needs none

	mu                    sync.Mutex
	sizes                 [3]int64 // of the streams and the report
	lastProbe, lastChange time.Time
}

var streams = [2]Stream{Stdout, Stderr}

// Follow returns the follower of the attempt in a directory. An attempt must have only one at a time.
func Follow(attemptDir string, rules []sweeps.MetricRule) *Follower {
	f := &Follower{dir: attemptDir, rules: logmetrics.Rules(rules)}
	f.parsers = sync.OnceValues(func() (parsers [2]*scrape.Parser, err error) {
		memory := sync.OnceValue(f.inheritedMemory)
		for i, stream := range streams {
			if parsers[i], err = scrape.NewParser(logFile(attemptDir, stream), f.rules, stream == Stderr, memory); err != nil {
				return parsers, fmt.Errorf("follow the attempt: %w", err)
			}
		}
		return parsers, nil
	})
	return f
}

// inheritedMemory returns what the previous attempt's parsers knew at its checkpoint, as saved in the report. It is zero if the attempt did
// not resume.
func (f *Follower) inheritedMemory() (memory scrape.Memory) {
	r := protocol.NewReader(ReportFile(f.dir), protocol.Position{})
	defer func() { _ = r.Close() }() // opened for reading
	for {
		rec, err := r.Next()
		if err != nil { // the tails report anything but the end of the file
			return memory
		}
		if m, has := parserMemoryIn(rec); has {
			memory = m
		}
	}
}

func parserMemoryIn(rec protocol.Record) (memory scrape.Memory, has bool) {
	has = rec.Memory != "" && json.Unmarshal([]byte(rec.Memory), &memory) == nil
	return memory, has
}

// SaveValues saves the values that a stream has up to an offset, and returns how far the stream may be freed.
func (f *Follower) SaveValues(stream Stream, offset int64) (int64, error) {
	parsers, err := f.parsers()
	if err != nil {
		return 0, err
	}
	if stream == Stderr {
		return parsers[1].Save(offset)
	}
	return parsers[0].Save(offset)
}

const (
	// quietAfter is how long an attempt must print and report nothing before its files are polled less often. A home is often on NFS.
	quietAfter = 30 * time.Second
	// probeEvery is short enough to pair a value with the save that follows it.
	probeEvery = 250 * time.Millisecond
)

// IsQuiet reports whether the attempt has long printed and reported nothing, and until when that is known. All callers share one probe.
func (f *Follower) IsQuiet(now time.Time) (quiet bool, until time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.lastProbe.IsZero() {
		f.lastProbe, f.lastChange = now, now
	}
	if now.Sub(f.lastProbe) >= probeEvery {
		for i, path := range [...]string{logFile(f.dir, Stdout), logFile(f.dir, Stderr), ReportFile(f.dir)} {
			if size, err := sizeOf(path); err != nil || size != f.sizes[i] {
				f.sizes[i], f.lastChange = size, now
			}
		}
		f.lastProbe = now
	}
	return f.lastProbe.Sub(f.lastChange) >= quietAfter, f.lastProbe
}
