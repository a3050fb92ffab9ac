package worker

import (
	"errors"
	"fmt"
	"time"

	"swath/proto/wire"
	"swath/sweeps"
	"swath/worker/exec"
)

// The output that is kept of a trainer is limited. The trainer writes to its files itself,
// so nobody can keep it from printing. But if a stream is longer than the limit, only its
// beginning and its end are kept, each as long as half of the limit:
//
//   - On disk, the part between them is freed again and again while the trainer runs (where
//     the system can do that: Linux, on the usual file systems). The file keeps its length.
//     Before that, the part's values are saved ([exec.Follower]), and a sample of its lines (logsample.go).
//   - The coordinator is sent the first half as it is printed, then a note, and the sample and the last
//     half when the attempt has ended.

// DefaultLogLimit is how much of a stream is kept. Black-box tests lower it.
var DefaultLogLimit int64 = 64 << 20

// logLimit says how much of a stream is kept.
type logLimit int64

func (l logLimit) isUnlimited() bool { return l < 0 }

// headSize and tailSize are how much of the beginning and the end is kept of a longer stream.
func (l logLimit) headSize() int64 { return int64(l) / 2 }
func (l logLimit) tailSize() int64 { return int64(l) - l.headSize() }

// omissionNote is the text that stands for the output that was left out.
func (l logLimit) omissionNote() string {
	// The coordinator's offsets count the note's bytes. An agent of another version may have sent the note, so its
	// length must not change.
	return fmt.Sprintf(sweeps.ShortenedNote+"%s. Its middle part is left out, and the last %s follow here when the trial has ended]\n",
		formatBytes(int64(l)), formatBytes(l.tailSize()))
}

func formatBytes(n int64) string {
	if n >= 1<<20 {
		return fmt.Sprintf("%.4g MiB", float64(n)/(1<<20))
	}
	return fmt.Sprintf("%.4g KiB", float64(n)/(1<<10))
}

// readLog returns what to send of a stream from an offset on. The offset counts the bytes
// that are sent, the note among them. finalSize is the stream's length once the attempt has
// ended, and negative before.
func (o *output) readLog(stream string, offset int64, maxBytes int, finalSize int64) ([]byte, error) {
	if o.dir == "" {
		return nil, nil
	}
	limit := o.limit
	read := func(from int64, maxBytes int64) ([]byte, error) {
		return exec.ReadLog(o.dir, exec.Stream(stream), from, int(maxBytes))
	}
	endedWithinLimit := finalSize >= 0 && finalSize <= int64(limit)
	if limit.isUnlimited() || endedWithinLimit {
		return read(offset, int64(maxBytes))
	}
	if offset < limit.headSize() {
		return read(offset, min(int64(maxBytes), limit.headSize()-offset))
	}
	size := finalSize
	if size < 0 {
		var err error
		if size, err = o.size(stream); err != nil {
			return nil, err
		}
	}
	if size <= int64(limit) {
		return nil, nil // whether anything is to be left out is not known yet
	}

	// The note, the sample and the tail follow the head. offset becomes relative to each of them in turn.
	note := limit.omissionNote()
	offset -= limit.headSize()
	if offset < int64(len(note)) {
		return []byte(note[offset:]), nil
	}
	offset -= int64(len(note))
	if finalSize < 0 {
		return nil, nil
	}
	sample := o.finalSample(stream, size-limit.tailSize())
	if offset < int64(len(sample)) {
		return sample[offset:min(int(offset)+maxBytes, len(sample))], nil
	}
	offset -= int64(len(sample))
	return read(size-limit.tailSize()+offset, min(int64(maxBytes), limit.tailSize()-offset))
}

// size is the length of a stream.
func (o *output) size(stream string) (int64, error) {
	if o.dir == "" {
		return 0, nil
	}
	return exec.LogSize(o.dir, exec.Stream(stream))
}

// trimOutputs regularly frees the disk space of output that is left out, until the agent shuts
// down.
func (a *Agent) trimOutputs() {
	if a.logLimit.isUnlimited() {
		return
	}
	tick := time.NewTicker(a.timeouts.trim)
	defer tick.Stop()
	for {
		select {
		case <-a.shutdownDone:
			return
		case <-tick.C:
		}
		for _, at := range a.heldAttempts() {
			if phase, _ := at.phaseAndOutcome(); phase != phaseRunning && phase != phaseEnded {
				continue
			}
			if quiet, _ := at.output.follower.IsQuiet(time.Now()); !quiet {
				at.output.trim(wire.Stdout)
				at.output.trim(wire.Stderr)
			}
		}
	}
}

// trimState is how far a stream's space was freed.
type trimState struct {
	end           int64
	isUnsupported bool // the system cannot free a part of the file
}

// trim frees the part of a stream that is left out. If the attempt's files are removed
// meanwhile, it does nothing.
func (o *output) trim(stream string) {
	limit, t := o.limit, o.trimStates[stream]
	size, err := o.size(stream)
	if err != nil || t.isUnsupported || size <= int64(limit) {
		return
	}
	from, to := max(t.end, limit.headSize()), size-limit.tailSize()
	if to-from < limit.minTrimSize() {
		return
	}
	parsed, err := o.follower.SaveValues(exec.Stream(stream), to)
	if err == nil {
		_, err = o.extendSample(stream, to)
	}
	if err != nil {
		o.log.Warn("cannot save the values of the omitted output, so it still uses disk space", "err", err)
		return
	}
	end, err := exec.FreeLogRange(o.dir, exec.Stream(stream), from, min(to, parsed))
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		t.isUnsupported = true
		o.log.Warn("the output exceeds the log limit, and the file system cannot free the omitted part", "err", err)
	case err != nil:
		t.isUnsupported = true
		o.log.Warn("cannot free the disk space of the omitted output", "err", err)
	default:
		t.end = end
	}
	o.trimStates[stream] = t
}

// minTrimSize is how much is freed at a time, at least.
func (l logLimit) minTrimSize() int64 { return max(4096, l.tailSize()/8) }
