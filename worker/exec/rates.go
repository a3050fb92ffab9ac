package exec

import (
	"bytes"
	"io"
	"math"
	"os"
	"strconv"

	"swath/internal/lazyregexp"
)

// Learning rates are not read as a metric, because a script that echoes its arguments would make the echo the metric's series.
var (
	ratePattern = lazyregexp.New(`(?i)(?:\b|_)(?:lr|learning[_ -]?rate)(?:-\w+)?['"]?\s*[:=|]?\s*['"\[]?(\d+\.?\d*(?:e[-+]?\d+)?)`)
	// progressPattern tells the lines of a training from those that echo its arguments.
	progressPattern = lazyregexp.New(`(?i)\b(?:epoch|step|global_step|iter|iteration)\b\W{0,4}\d|\[ *\d+/\d+`)
)

// rateWindow bounds how much of a file is searched for learning rates.
const rateWindow = 256 << 10

// FirstRates returns the learning rates that the attempt in a directory printed or reported first. inherited is the length of the
// report that it began with.
func FirstRates(attemptDir string, inherited int64) []float64 {
	return rates(attemptDir, inherited, func(from, _ int64) int64 { return from }, Moment{Report: math.MaxInt64, PrintedBy: math.MaxInt64, ErrorsBy: math.MaxInt64})
}

// LastRates returns the learning rates that the attempt printed or reported last before a moment.
func LastRates(attemptDir string, inherited int64, before Moment) []float64 {
	return rates(attemptDir, inherited, func(from, to int64) int64 { return max(from, to-rateWindow) }, before)
}

// rates returns the rates in a window of the first file that has any. start says where the window begins within a range of offsets.
func rates(attemptDir string, inherited int64, start func(from, to int64) int64, end Moment) (list []float64) {
	for _, file := range []struct {
		path     string
		from, to int64
	}{{logFile(attemptDir, Stdout), 0, end.PrintedBy}, {logFile(attemptDir, Stderr), 0, end.ErrorsBy}, {ReportFile(attemptDir), inherited, end.Report}} {
		from := start(file.from, file.to)
		for line := range bytes.FieldsFuncSeq(readAt(file.path, from, min(file.to-from, rateWindow)), func(r rune) bool { return r == '\n' || r == '\r' }) {
			if lower := bytes.ToLower(line); !bytes.Contains(lower, []byte("lr")) && !bytes.Contains(lower, []byte("rate")) {
				continue
			}
			if m := ratePattern().FindSubmatch(line); m != nil && progressPattern().Match(line) {
				if rate, err := strconv.ParseFloat(string(m[1]), 64); err == nil && (len(list) == 0 || rate != list[len(list)-1]) {
					list = append(list, rate)
				}
			}
		}
		if len(list) > 0 {
			break
		}
	}
	return list
}

// readAt returns as much of a part of a file as can be read.
func readAt(path string, from, n int64) []byte {
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }()                       // opened for reading
	data, _ := io.ReadAll(io.NewSectionReader(f, from, n)) // the rates are only evidence for a warning
	return data
}
