package harness

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"

	"swath/cli"
	"swath/internal/testutil"
)

// Outcome is the exit code and the output of a command.
type Outcome struct {
	Args     []string
	Code     int
	Out, Err string
}

// RunInProcess runs a command line in this process.
func RunInProcess(t *testing.T, args ...string) Outcome {
	t.Helper()
	return RunInProcessWithStdin(t, nil, args...)
}

// RunInProcessWithStdin is [RunInProcess] with standard input.
func RunInProcessWithStdin(t *testing.T, stdin io.Reader, args ...string) Outcome {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), testutil.Patience)
	defer cancel()
	if stdin == nil {
		stdin = strings.NewReader("")
	}
	var out, err bytes.Buffer
	code := cli.Run(ctx, args, stdin, &out, &err)
	if ctx.Err() != nil {
		t.Fatalf("swath %s hung\n%s%s", strings.Join(args, " "), &out, &err)
	}
	return Outcome{args, code, out.String(), err.String()}
}

// Want fails the test unless the command line ended with the exit code.
func (o Outcome) Want(t *testing.T, code int) Outcome {
	t.Helper()
	if o.Code != code {
		t.Fatalf("swath %s: exit code %d, want %d\n%s%s", strings.Join(o.Args, " "), o.Code, code, o.Out, o.Err)
	}
	return o
}

// WantStdout fails the test unless standard output contains all the texts.
func (o Outcome) WantStdout(t *testing.T, texts ...string) Outcome {
	t.Helper()
	return o.wantTexts(t, "standard output", o.Out, texts)
}

// WantStderr fails the test unless standard error contains all the texts.
func (o Outcome) WantStderr(t *testing.T, texts ...string) Outcome {
	t.Helper()
	return o.wantTexts(t, "standard error", o.Err, texts)
}

func (o Outcome) wantTexts(t *testing.T, stream, content string, texts []string) Outcome {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(content, text) && !strings.Contains(JoinWrappedLines(content), text) {
			t.Errorf("%s does not contain %q:\n%s", stream, text, o.Transcript())
		}
	}
	return o
}

// continuation matches the break and the indentation of wrapped prose.
var continuation = regexp.MustCompile(`\n  +`)

// JoinWrappedLines joins the lines of wrapped prose, so that a test does not depend on where they break.
func JoinWrappedLines(text string) string { return continuation.ReplaceAllString(text, " ") }

// Transcript is the outcome as golden files have it.
func (o Outcome) Transcript() string {
	var b strings.Builder
	fmt.Fprintf(&b, "$ swath %s\n", strings.Join(o.Args, " "))
	section := func(name, text string) {
		if text == "" {
			return
		}
		fmt.Fprintf(&b, "--- %s\n%s", name, text)
		if !strings.HasSuffix(text, "\n") {
			b.WriteString("(no newline)\n")
		}
	}
	section("stdout", o.Out)
	section("stderr", o.Err)
	fmt.Fprintf(&b, "--- exit code %d\n", o.Code)
	return b.String()
}

// Scrub replaces what differs from run to run: the texts given, pairs of old and new, times
// and the ids of sweeps.
func Scrub(text string, pairs ...string) string {
	text = strings.NewReplacer(append(pairs, scratchDir, "$TMPDIR", os.TempDir(), "$TMPDIR")...).Replace(text)
	for _, s := range []struct {
		what *regexp.Regexp
		with string
	}{
		{regexp.MustCompile(`\b20\d\d-\d\d-\d\dT[0-9:.]+Z`), "TIMESTAMP"},
		{regexp.MustCompile(`\b20\d\d-\d\d-\d\d \d\d:\d\d:\d\d`), "DATE AND TIME"},
		{regexp.MustCompile(`\bs[0-9a-f]{12}\b`), "SWEEP-ID"},
		{regexp.MustCompile(`"by":"[^"]*"`), `"by":"USER"`},
		{regexp.MustCompile(`after [0-9.hms]+`), "after TIME"},
		{regexp.MustCompile(`trainers are [a-z, ]+`), "trainers are TRAINERS"},
		{regexp.MustCompile(`the keys are home, [a-z, -]+`), "the keys are SETTINGS"},
		{regexp.MustCompile(`127\.0\.0\.1:\d{2,5}`), "127.0.0.1:PORT"},
	} {
		text = s.what.ReplaceAllString(text, s.with)
	}
	return text
}
