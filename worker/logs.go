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

func (l logLimit) none() bool { return l < 0 }

// head and tail are how much of the beginning and the end is kept of a longer stream.
func (l logLimit) head() int64 { return int64(l) / 2 }
func (l logLimit) tail() int64 { return int64(l) - l.head() }

// note is the text that stands for the output that was left out.
func (l logLimit) note() string {
	// The coordinator's offsets count the note's bytes. An agent of another version may have sent the note, so its
	// length must not change.
	return fmt.Sprintf(sweeps.ShortenedNote+"%s. Its middle part is left out, and the last %s follow here when the trial has ended]\n",
		bytesText(int64(l)), bytesText(l.tail()))
}

func bytesText(n int64) string {
	if n >= 1<<20 {
		return fmt.Sprintf("%.4g MiB", float64(n)/(1<<20))
	}
	return fmt.Sprintf("%.4g KiB", float64(n)/(1<<10))
}

// readLog returns what to send of a stream from an offset on. The offset counts the bytes
// that are sent, the note among them. final is the stream's length once the attempt has
// ended, and negative before.
func (o *output) readLog(stream string, offset int64, most int, final int64) ([]byte, error) {
	if o.dir == "" {
		return nil, nil
	}
	limit := o.limit
	read := func(from int64, most int64) ([]byte, error) {
		return exec.ReadLog(o.dir, exec.Stream(stream), from, int(most))
	}
	endedWithinLimit := final >= 0 && final <= int64(limit)
	if limit.none() || endedWithinLimit {
		return read(offset, int64(most))
	}
	if offset < limit.head() {
		return read(offset, min(int64(most), limit.head()-offset))
	}
	size := final
	if size < 0 {
		var err error
		if size, err = o.size(stream); err != nil {
			return nil, err
		}
	}
	if size <= int64(limit) {
		return nil, nil // whether anything is to be left out is not known yet
	}
	note := limit.note()
	offset -= limit.head()
	if offset < int64(len(note)) {
		return []byte(note[offset:]), nil
	}
	offset -= int64(len(note))
	if final < 0 {
		return nil, nil
	}
	sample := o.finalSample(stream, size-limit.tail())
	if offset < int64(len(sample)) {
		return sample[offset:min(int(offset)+most, len(sample))], nil
	}
	offset -= int64(len(sample))
	return read(size-limit.tail()+offset, min(int64(most), limit.tail()-offset))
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
	if a.logLimit.none() {
		return
	}
	tick := time.NewTicker(a.timeouts.trim)
	defer tick.Stop()
	for {
		select {
		case <-a.closing:
			return
		case <-tick.C:
		}
		for _, at := range a.held() {
			if phase, _ := at.progress(); phase != phaseRunning && phase != phaseEnded {
				continue
			}
			if quiet, _ := at.output.follower.Quiet(time.Now()); !quiet {
				at.output.trim(wire.Stdout)
				at.output.trim(wire.Stderr)
			}
		}
	}
}

// freed is how far a stream's space was freed.
type freed struct {
	end   int64
	never bool // the system cannot free a part of the file
}

// trim frees the part of a stream that is left out. If the attempt's files are removed
// meanwhile, it does nothing.
func (o *output) trim(stream string) {
	limit, t := o.limit, o.freed[stream]
	size, err := o.size(stream)
	if err != nil || t.never || size <= int64(limit) {
		return
	}
	from, to := max(t.end, limit.head()), size-limit.tail()
	if to-from < limit.step() {
		return
	}
	parsed, err := o.follower.Save(exec.Stream(stream), to)
	if err == nil {
		_, err = o.sampleTo(stream, to)
	}
	if err != nil {
		o.log.Warn("cannot save the values of the omitted output, so it still uses disk space", "err", err)
		return
	}
	end, err := exec.Trim(o.dir, exec.Stream(stream), from, min(to, parsed))
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		t.never = true
		o.log.Warn("the output exceeds the log limit, and the file system cannot free the omitted part", "err", err)
	case err != nil:
		t.never = true
		o.log.Warn("cannot free the disk space of the omitted output", "err", err)
	default:
		t.end = end
	}
	o.freed[stream] = t
}

// step is how much is freed at a time, at least.
func (l logLimit) step() int64 { return max(4096, l.tail()/8) }
