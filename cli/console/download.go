package console

import (
	"fmt"
	"io"
	"time"
)

// TransferProgress shows the progress of a download: a bar on a terminal, lines in a log.
type TransferProgress struct {
	out           io.Writer
	name          string
	isTerminal    bool
	startTime     time.Time
	lastPrintTime time.Time
	Start         int64 // the bytes that were there before, which do not count for the speed; -1 takes them from the first update
	drawn         bool
}

// NewTransferProgress returns a progress display for the download of name, which writes to out.
func NewTransferProgress(out io.Writer, name string) *TransferProgress {
	_, live := TerminalWidth(out)
	return &TransferProgress{out: out, name: name, isTerminal: live, startTime: Now(), Start: -1}
}

// Update reports that done of total bytes have arrived.
func (d *TransferProgress) Update(done, total int64) {
	if d.Start < 0 {
		d.Start = done
	}
	at := Now()
	interval := LogInterval
	if d.isTerminal {
		interval = 100 * time.Millisecond
	}
	if at.Sub(d.lastPrintTime) < interval && done != total {
		return
	}
	d.lastPrintTime = at
	line := fmt.Sprintf("%s: %s", d.name, ByteSize(done))
	if total > 0 {
		line = fmt.Sprintf("%s: %3.0f%% of %s", d.name, 100*float64(done)/float64(total), ByteSize(total))
	}
	if s := at.Sub(d.startTime).Seconds(); s > 0 && done > d.Start {
		speed := float64(done-d.Start) / s
		line += fmt.Sprintf(", %s/s", ByteSize(int64(speed)))
		if done < total {
			line += fmt.Sprintf(", %s left", Duration(time.Duration(float64(total-done)/speed*float64(time.Second))))
		}
	}
	if d.isTerminal {
		fmt.Fprintf(d.out, "\r\x1b[K%s", line)
		d.drawn = true
		return
	}
	fmt.Fprintln(d.out, line)
}

// End finishes the display.
func (d *TransferProgress) End() {
	if d.drawn {
		fmt.Fprintln(d.out)
	}
}

// Now returns the current time. It is the only clock of the command line.
func Now() time.Time { return time.Now() }

// LogInterval is the time between two progress lines in a log.
const LogInterval = 10 * time.Second
