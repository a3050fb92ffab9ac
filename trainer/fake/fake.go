// Package fake is a trainer that trains nothing. It reports curves that can be calculated,
// and misbehaves on request. It is for tests of everything around trainers, and for users
// who want to see a sweep run without waiting.
//
// It reports loss and accuracy at steps 1, 2, …, steps. The final loss is a function of the
// trial's other parameters, so a sweep over them has a known best trial: see [FinalMetrics].
//
// Parameters, all optional:
//
//	steps        number of steps; 10
//	step_ms      milliseconds of sleep before each step; 0
//	curve        bowl: the loss falls linearly to its final value; flat: the loss has its
//	             final value from the start; noisy: bowl with noise, none at the last step
//	seed         of the noise; 0
//	print        true: metrics go to standard output as name=value, not to the report
//	exit_code    exit with this code after the last step; 0
//	crash_at     attempts up to this number fail half way; 0
//	diverge_at   the loss becomes NaN at this step, and the trainer ends as diverged
//	hang         true: never end after the last step, until stopped
//	ignore_term  true: SIGTERM does not end it
//	garbage      number of lines of garbage to write to the report file; 0
//	memory       MiB of memory to allocate and touch; 0
//	message      text to print on standard error at the end
//
// Every other parameter is a coordinate of the search space. Numbers enter the final loss;
// other values are accepted and ignored.
package fake

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"maps"
	"math"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"swath/internal/fileio"
	"swath/trainer/protocol"
)

// options are the parameters that control the trainer's behaviour.
type options struct {
	Steps      int64
	StepMS     float64
	Curve      string
	Seed       int64
	Print      bool
	ExitCode   int
	CrashAt    int
	DivergeAt  int64
	Hang       bool
	IgnoreTerm bool
	Garbage    int
	Memory     int
	Message    string

	finalLoss float64
}

// fieldsByParam maps the names of the parameters to the fields that hold them.
func (k *options) fieldsByParam() map[string]any {
	return map[string]any{
		"steps": &k.Steps, "step_ms": &k.StepMS, "curve": &k.Curve, "seed": &k.Seed, "print": &k.Print,
		"exit_code": &k.ExitCode, "crash_at": &k.CrashAt, "diverge_at": &k.DivergeAt, "hang": &k.Hang,
		"ignore_term": &k.IgnoreTerm, "garbage": &k.Garbage, "memory": &k.Memory, "message": &k.Message,
	}
}

// Curves lists the values of the parameter curve.
func Curves() []string { return []string{"bowl", "flat", "noisy"} }

// Validate reports whether the trainer can work with the parameters. Its errors wrap
// [protocol.ErrSpec] and name the parameter.
func Validate(params map[string]any) error {
	_, err := parseOptions(params)
	return err
}

// FinalMetrics returns the loss and the accuracy that the trainer reports at its last step. The
// loss is the sum of (x - 0.5)² over all numeric parameters x that are not options. The
// accuracy is 1/(1+loss).
func FinalMetrics(params map[string]any) (loss, accuracy float64) {
	optionFields := new(options).fieldsByParam()
	for _, name := range slices.Sorted(maps.Keys(params)) { // a floating-point sum depends on the order
		if _, ok := optionFields[name]; ok {
			continue
		}
		if x, ok := toFloat(params[name]); ok {
			loss += (x - 0.5) * (x - 0.5)
		}
	}
	return loss, accuracyOf(loss)
}

func accuracyOf(loss float64) float64 { return 1 / (1 + loss) }

func toFloat(v any) (float64, bool) {
	switch v := v.(type) {
	case float64:
		return v, true
	case int64:
		return float64(v), true
	case int:
		return float64(v), true
	}
	return 0, false
}

// parseOptions decodes and checks the options.
func parseOptions(params map[string]any) (options, error) {
	opts := options{Steps: 10, Curve: "bowl"}
	fields := opts.fieldsByParam()
	for _, name := range slices.Sorted(maps.Keys(fields)) { // the same error first every time
		v, ok := params[name]
		if !ok {
			continue
		}
		// JSON does the conversions: 3.0 is an integer, 3.5 and "3" are not.
		b, err := json.Marshal(v)
		if err == nil {
			err = json.Unmarshal(b, fields[name])
		}
		if err != nil {
			return opts, fmt.Errorf("%w: %s: cannot be %v", protocol.ErrSpec, name, v)
		}
	}
	bad := func(name string, v any, want string) error {
		return fmt.Errorf("%w: %s is %v: want %s", protocol.ErrSpec, name, v, want)
	}
	switch {
	case opts.Steps < 0:
		return opts, bad("steps", opts.Steps, "0 or more")
	case !(opts.StepMS >= 0) || opts.StepMS > float64(math.MaxInt64/int64(time.Millisecond)):
		return opts, bad("step_ms", opts.StepMS, "0 or more")
	case !slices.Contains(Curves(), opts.Curve):
		return opts, bad("curve", opts.Curve, "one of "+strings.Join(Curves(), ", "))
	case opts.ExitCode < 0 || opts.ExitCode > 255:
		return opts, bad("exit_code", opts.ExitCode, "0 to 255")
	case opts.CrashAt < 0:
		return opts, bad("crash_at", opts.CrashAt, "0 or more")
	case opts.DivergeAt < 0:
		return opts, bad("diverge_at", opts.DivergeAt, "0 (never) or more")
	case opts.Garbage < 0:
		return opts, bad("garbage", opts.Garbage, "0 or more")
	case opts.Memory < 0 || opts.Memory > 1<<20:
		return opts, bad("memory", opts.Memory, "0 to 1048576 (MiB)")
	}
	opts.finalLoss, _ = FinalMetrics(params)
	return opts, nil
}

// exitError is a failure with an exit code of its own.
type exitError int

func (e exitError) Error() string { return fmt.Sprintf("exit_code is %d", int(e)) }

// ExitCode returns the exit code; [protocol.Session.Finish] calls it.
func (e exitError) ExitCode() int { return int(e) }

// Run runs the trainer with the session's parameters. It returns early when ctx ends,
// unless ignore_term is set. Pass its error to [protocol.Session.Finish].
func Run(ctx context.Context, s *protocol.Session) error {
	var params map[string]any
	if err := json.Unmarshal(s.Params, &params); err != nil {
		return fmt.Errorf("%w: not a JSON object: %w", protocol.ErrSpec, err)
	}
	opts, err := parseOptions(params)
	if err != nil {
		return err
	}
	if opts.IgnoreTerm {
		signal.Ignore(syscall.SIGTERM)
		ctx = context.WithoutCancel(ctx)
	}
	memory := allocateMemory(opts.Memory)
	if err := writeGarbage(s.ReportPath, opts.Garbage); err != nil {
		return err
	}
	for step := int64(1); step <= opts.Steps; step++ {
		if err := sleep(ctx, time.Duration(opts.StepMS*float64(time.Millisecond))); err != nil {
			return err
		}
		if s.Attempt <= opts.CrashAt && step > opts.Steps/2 {
			return fmt.Errorf("crash_at is %d, and this is attempt %d", opts.CrashAt, s.Attempt)
		}
		loss := opts.lossAt(step)
		report := s.Report
		if opts.Print {
			report = s.Print
		}
		if err := report(step, map[string]float64{"loss": loss, "accuracy": accuracyOf(loss)}); err != nil {
			return err
		}
		if step == opts.DivergeAt {
			return fmt.Errorf("step %d: the loss is NaN: %w", step, protocol.ErrDiverged)
		}
		if err := s.Progress(float64(step)/float64(opts.Steps), step); err != nil {
			return err
		}
	}
	if opts.Message != "" {
		fmt.Fprintln(os.Stderr, opts.Message)
	}
	if opts.Hang {
		// If SIGTERM is ignored, nothing can end this wait. Without a timer the runtime
		// would report a deadlock.
		for {
			if err := sleep(ctx, time.Hour); err != nil {
				return err
			}
		}
	}
	if opts.ExitCode != 0 {
		return exitError(opts.ExitCode)
	}
	runtime.KeepAlive(memory)
	return nil
}

// lossAt returns the loss at a step: the final loss plus a part that shrinks to 0 at the last
// step.
func (k options) lossAt(step int64) float64 {
	if step == k.DivergeAt {
		return math.NaN()
	}
	left := 1 - float64(step)/float64(k.Steps)
	switch k.Curve {
	case "flat":
		return k.finalLoss
	case "noisy":
		h := fnv.New64a()
		fmt.Fprintf(h, "%d/%d", k.Seed, step)
		noise := float64(h.Sum64()>>11)/(1<<53) - 0.5
		return k.finalLoss + left*(1+noise)
	default:
		return k.finalLoss + left
	}
}

// allocateMemory allocates memory and writes to every page of it.
func allocateMemory(mib int) []byte {
	b := make([]byte, mib<<20)
	for i := 0; i < len(b); i += 4096 {
		b[i] = 1
	}
	return b
}

func sleep(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return context.Cause(ctx)
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// writeGarbage appends lines to the report file that have no meaning in the protocol.
func writeGarbage(path string, n int) error {
	if n == 0 || path == "" {
		return nil
	}
	kinds := []string{"not JSON\n", "{\"loss\":\n", "[1,2,3]\n", "\xff\x00\xfe\n", "{\"note\":\"nothing\"}\n"}
	var lines []byte
	for i := range n {
		lines = append(lines, kinds[i%len(kinds)]...)
	}
	if err := fileio.Append(path, lines); err != nil {
		return fmt.Errorf("write garbage: %w", err)
	}
	return nil
}
