package worker

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"

	"swath/internal/fileio"
	"swath/sweeps"
	"swath/worker/exec"
)

func (o *output) sampleFile(stream string) string { return filepath.Join(o.dir, stream+".sample") }

// extendSample extends the sample of a stream to an offset.
func (o *output) extendSample(stream string, to int64) (s exec.LogSample, err error) {
	o.sampleMu.Lock()
	defer o.sampleMu.Unlock()
	path := o.sampleFile(stream)
	s, known := o.samples[stream]
	if !known {
		s.End = o.limit.headSize()
		if err := fileio.ReadJSON(path+".json", &s); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return s, err
		}
	}
	if s.End >= to {
		return s, nil
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return s, err
	}
	s.Counts = maps.Clone(s.Counts) // an error must change nothing
	if err = errors.Join(s.Extend(f, o.dir, exec.Stream(stream), to), f.Close()); err == nil {
		err = fileio.ReplaceJSON(path+".json", s)
	}
	if err == nil {
		o.samples[stream] = s
	}
	return s, err
}

// finalSample returns the sample of a stream that has ended, with its heading. It is empty if it cannot be written, as on a full disk.
func (o *output) finalSample(stream string, to int64) []byte {
	if text, known := o.finalSamples[stream]; known {
		return text
	}
	s, err := o.extendSample(stream, to)
	var text []byte
	if err == nil {
		text, err = os.ReadFile(o.sampleFile(stream))
	}
	if err != nil {
		o.log.Warn("cannot keep a sample of the omitted output", "err", err)
		o.finalSamples[stream] = nil
		return nil
	}
	o.finalSamples[stream] = append([]byte(sweeps.SampleHeading(s.Thinned)), text[:min(int64(len(text)), s.Size)]...)
	return o.finalSamples[stream]
}
