package exec

import (
	"slices"
	"strings"

	"swath/internal/lazyregexp"
)

// cause is the error that ended a program, as the program printed it.
type cause struct {
	line string // says why: the exception
	text string // the whole message, without the traceback's lines of source
	// origins are the first lines of a Python exception and of its direct causes, in full.
	origins []string
}

// causeOf finds the error that ended a program on its standard error. If nothing there explains the end,
// an error on standard output does. Without any, the last line of standard error counts.
func causeOf(stderr, stdout string) cause {
	lines := messageLines(stderr)
	if c, ok := leadingUsageError(lines); ok {
		return c
	}
	if c, ok := findFatalError(lines); ok {
		return c
	}
	const recent = 100 // lines: a program may continue after an earlier error
	printed := messageLines(stdout)
	if c, ok := findFatalError(printed[max(0, len(printed)-recent):]); ok {
		return c
	}
	if notice := messageLines(trailingBannerText(stderr)); len(notice) > 0 {
		return cause{line: oneLine(notice[0]), text: strings.Join(notice, "\n")}
	}
	last := lastProgramLine(lines)
	if last < 0 {
		return cause{}
	}
	return cause{line: oneLine(lines[last]), text: strings.Join(lines[last:], "\n")}
}

// leadingUsageError finds the refusal of an argument that a program begins with, above its whole usage. Whatever follows the usage says less.
func leadingUsageError(lines []string) (cause, bool) {
	const first = 3
	startsUsage := func(line string) bool { return strings.HasPrefix(strings.ToLower(strings.TrimSpace(line)), "usage") }
	for i, line := range lines[:min(first, len(lines))] {
		if IsArgumentError(line) && slices.ContainsFunc(lines[i+1:], startsUsage) {
			return cause{line: oneLine(line), text: strings.Join(lines, "\n")}, true
		}
	}
	return cause{}, false
}

// trailingBannerText returns the text between two equal rules, such as -----, if a program's output ends with it. Its first line
// says what is wrong, and its last line what one could do. It is empty if there is no such text.
func trailingBannerText(text string) string {
	text = strings.TrimSpace(text)
	rule := text[strings.LastIndexByte(text, '\n')+1:]
	if len(rule) < 20 || strings.Trim(rule, rule[:1]) != "" {
		return ""
	}
	text = strings.TrimSuffix(text, rule)
	begin := strings.LastIndex(text, rule)
	if begin < 0 {
		return ""
	}
	return text[begin+len(rule):]
}

// findFatalError finds the error that ended a program. That is not always the last line: many programs
// print advice after an exception, launchers report that a child of theirs failed, and clean-up
// fails as well. Errors that came earlier were handled by the program.
func findFatalError(lines []string) (cause, bool) {
	if i := goPanicLine(lines); i >= 0 {
		return cause{line: oneLine(lines[i]), text: lines[i]}, true
	}
	if c, ok := pythonException(lines); ok {
		return c, true
	}
	return lastErrorIn(lines)
}

// lastErrorIn finds the last error that is not part of a traceback.
func lastErrorIn(lines []string) (cause, bool) {
	last := lastProgramLine(lines)
	for i := len(lines) - 1; i >= 0; i-- {
		switch line := lines[i]; {
		case childFailed().MatchString(line): // skipped: the child said why, further up
		case errorMetric().MatchString(line): // skipped: a metric, as in "test error: 0.12"
		case exception().MatchString(line):
			return cause{line: lineWithContinuation(lines, i), text: strings.Join(lines[i:], "\n")}, true
		case errorLine().MatchString(line):
			return cause{line: lineWithContinuation(lines, i), text: strings.Join(lines[last:], "\n")}, true
		}
	}
	for i := len(lines) - 1; i >= 0; i-- { // without the word error
		if i > 0 && strings.EqualFold(lines[i], "usage:") { // what is wrong stands above it
			return cause{line: lineWithContinuation(lines, i-1), text: strings.Join(lines[i-1:], "\n")}, true
		}
		if rejectionLine().MatchString(lines[i]) {
			return cause{line: lineWithContinuation(lines, i), text: strings.Join(lines[i:], "\n")}, true
		}
	}
	return cause{}, false
}

// lineWithContinuation returns a line, joined with the next line if the text continues there.
func lineWithContinuation(lines []string, i int) string {
	line := oneLine(lines[i])
	// R names the file that it could not open in a warning below the error.
	warningIndex := slices.Index(lines, "In addition: Warning message:") + 1
	if strings.HasSuffix(line, "cannot open the connection") && warningIndex > i && warningIndex < len(lines) {
		if strings.HasSuffix(strings.TrimSpace(lines[warningIndex]), ":") && warningIndex+1 < len(lines) {
			warningIndex++
		}
		line = oneLine(line + ": " + strings.TrimSpace(lines[warningIndex]))
	}
	if i+1 < len(lines) && (strings.HasSuffix(line, ":") || strings.HasPrefix(line, "terminate called")) {
		line = oneLine(line + " " + strings.TrimSpace(lines[i+1]))
	}
	return line
}

// lastProgramLine returns the index of the last line that the program itself printed. If there is no such
// line it returns 0, and -1 without any lines.
func lastProgramLine(lines []string) int {
	for i, line := range slices.Backward(lines) {
		if !afterError().MatchString(line) {
			return i
		}
	}
	return min(0, len(lines)-1)
}

// afterError matches lines that follow a program's error: its stack, and messages of shells, launchers
// and libraries.
var afterError = lazyregexp.New(`^(?:Aborted|Segmentation fault|Killed|Terminated|Stacktrace:|in expression starting at |` +
	`Program terminated with |note: run with|Set the environment variable HYDRA_|wandb: |srun: |slurmstepd: |make: \*\*\* |\s+(?:at |what\(\): |@ |\[\d+\] ))`)

// goPanicLine returns the index of the line with a Go program's panic; -1 for none.
func goPanicLine(lines []string) int {
	found := slices.IndexFunc(lines, func(line string) bool {
		return strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "fatal error: ")
	})
	if found < 0 || !slices.ContainsFunc(lines[found:], func(line string) bool { return strings.HasPrefix(line, "goroutine ") }) {
		return -1
	}
	return found
}

var (
	exception = lazyregexp.New(`^(?:[\w.]+\.)?[A-Z]\w*(?:Error|Exception|Interrupt)(?::|$)|^terminate called |panicked at `)
	// errorLine matches the other lines by which shells, compilers and languages say what went wrong.
	errorLine = lazyregexp.New(`(^|[\s:(])(?i:fatal |internal )?(?i:error|fatal) ?[:!]|^\s*(?i:error) (in|at|executing) |` +
		`^Exception in thread |CUDA error|(?i:segmentation fault)|Assertion .*failed|: command not found$|: undefined reference to `)
	errorMetric = lazyregexp.New(`(?i:error) ?: *[-+.\d]+(?:e[-+]?\d+)?%? *(?:$|[,;|/)\]])`)
	// childFailed matches lines which only say that another program failed.
	childFailed = lazyregexp.New(`^(?:collect2: error: |ninja: |make(?:\[\d+\])?: \*\*\* |error: (?:command|subprocess))`)
	// rejectionLine matches lines by which programs refuse their arguments or files without the word error.
	rejectionLine = lazyregexp.New(`^(?:[\w./-]+: |In '\S+': )?(?i:unknown|unrecogni[sz]ed|invalid|illegal|bad|no such|could not|cannot|can't|unable to) .*\w|` +
		`^(?i:usage): `)
)

var argumentError = lazyregexp.New(`(?i)\b(?:unknown|unrecogni[sz]ed|invalid|illegal|unexpected|bad|no such) (?:extra )?(?:command[- ]line )?(?:arguments?|options?|flags?|parameters?)\b|` +
	`are not used by the \w*Parser|` +
	`could not consume arg|option \S+ not recognized|Cannot find key: -|arguments are required|(?i:missing (?:argument|option) ')|exit code \d+: usage: |` +
	`(?i)\b(?:(?:doesn't|does not) (?:allow|accept|take|expect)|takes no|must not have|ignored explicit) (?:an? |any )?(?:argument|value)|\bunexpected value '`)

// IsArgumentError reports whether a program says on a line that it refuses an argument.
func IsArgumentError(line string) bool { return argumentError().MatchString(line) }

// isOutOfMemory reports whether an error says that the machine or a GPU ran out of memory. killed says
// that the kernel's OOM killer killed a process while the attempt ran. Then an error that only says
// that a child was killed counts, too.
func isOutOfMemory(text string, killed bool) bool {
	if memoryError().MatchString(text) && !otherLimitError().MatchString(text) {
		return true
	}
	return killed && childKilled().MatchString(text)
}

// IsGPUMemoryError reports whether the message of a trial that ran out of memory is about the memory of a GPU.
func IsGPUMemoryError(message string) bool { return gpuMemoryError().MatchString(message) }

var (
	// memoryError matches how the usual runtimes report that they ran out of memory: PyTorch, CUDA and
	// its libraries, ROCm, Python and NumPy, JAX, TensorFlow, C++, Rust, Go, Java, malloc, Slurm.
	memoryError = lazyregexp.New(`(?i:\bout of (?:\w+ )?memory\b)|OutOfMemory|OUT_OF_MEMORY|OOM when allocating|RESOURCE_EXHAUSTED:|ResourceExhaustedError|` +
		`Dst tensor is not initialized|NVML_SUCCESS == r .*CUDACachingAllocator|less than desired GPU memory|` +
		`_ALLOC(?:ATION)?_FAILED|cudaErrorMemoryAllocation|(?m:^[\w.]*MemoryError\b)|std::bad_alloc|` +
		`memory allocation of \d+ bytes failed|(?i:(?:cannot|can't|could not|unable to|failed to) allocate (?:\w+ )?memory)|not enough memory|` +
		`DataLoader worker \(pid [^)]*\) is killed by signal: Killed|(?i:\boom.kill)`)
	// gpuMemoryError matches the errors among them that are about a GPU's memory.
	gpuMemoryError = lazyregexp.New(`(?i:\b(?:cuda|hip|gpu|cublas|cudnn))|\w+_ALLOC_FAILED|RESOURCE_EXHAUSTED|Dst tensor`)
	// otherLimitError matches errors that sound similar but are about the limit of something else.
	otherLimitError = lazyregexp.New(`out of shared memory|Shared memory size limit|message larger than max`)
	// childKilled matches how programs report that a child process of theirs was killed.
	childKilled = lazyregexp.New(`DataLoader worker .* exited unexpectedly|SIGKILL|(?i:signal 9\b)|exit ?code:? -9\b|BrokenProcessPool|terminated abruptly`)
)
