package dispatch

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// This file has the truth of the scorecard: what happens to each attempt. It knows nothing of the dispatcher. A change to the order of the
// random draws moves every cell, so a new kind of draw needs its own stream.

const (
	scoreBlocks, scoreBlockSize = 4, 12
	scoreTrials                 = scoreBlocks * scoreBlockSize
	scoreEpochs                 = 20
	prunedShare                 = 0.25 // of its epochs, after which the pruner stops a trial
	forever                     = 10_000 * time.Hour
)

// misfortune is a row of the scorecard.
type misfortune struct {
	name     string
	kind     misfortuneKind
	method   scoreMethod
	causes   []fateCause
	restarts bool // the coordinator restarts during the outage
}

// misfortuneKind decides what the scorecard asserts about a row.
type misfortuneKind int

const (
	kindHarmless      misfortuneKind = iota // nothing fails
	kindInvalid                             // some configurations always fail
	kindBrokenWorker                        // one of several workers fails every trial
	kindChance                              // attempts fail at random
	kindOutage                              // all attempts fail for some time
	kindHang                                // some attempts never exit
	kindBrokenScript                        // all configurations always fail
	kindEndlessOutage                       // all attempts fail from some time on
)

// isHopeless reports whether the sweep cannot finish its trials, so that it should stop soon.
func (k misfortuneKind) isHopeless() bool { return k == kindBrokenScript || k == kindEndlessOutage }

type scoreMethod int

const (
	scoreGrid scoreMethod = iota
	scoreRandom
	scoreSearch
)

// fate is the course of one attempt.
type fate struct {
	length     time.Duration // of the complete training
	epochs     int64         // that it plans; 0 for scoreEpochs
	share      float64       // of that length, after which it ends, hangs or is pruned
	evaluation float64       // the share of that length that follows the last epoch, in silence
	err        string        // empty unless it fails
	inOutage   bool          // the error is that of an outage
	inSetup    bool          // the error comes before the script starts
	hangs      bool
	isPruned   bool
	isQuiet    bool // it prints only at its end
}

func (f fate) runTime() time.Duration { return scaleDuration(f.length, f.share) }

func (f fate) plannedEpochs() int64 { return cmp.Or(f.epochs, scoreEpochs) }

// hasResult reports whether the attempt trains as far as it should, without an error.
func (f fate) hasResult() bool { return f.err == "" && (f.share == 1 || f.isPruned) }

// epochsAfter returns how many epochs the attempt has printed after some time.
func (f fate) epochsAfter(ran time.Duration) int64 {
	const roundingError = 1e-6
	trained := min(1, min(f.share, float64(ran)/float64(f.length))/(1-f.evaluation))
	epochs := int64(trained*float64(f.plannedEpochs()) + roundingError)
	if f.isQuiet && epochs < f.plannedEpochs() {
		return 0
	}
	return epochs
}

// timeOfEpoch returns how long after its start the attempt prints an epoch.
func (f fate) timeOfEpoch(epoch int64) time.Duration {
	return scaleDuration(f.length, (1-f.evaluation)*float64(epoch)/float64(f.plannedEpochs()))
}

// failAtOnce makes the attempt fail before its first epoch, unless it does so already.
func (f *fate) failAtOnce(rng *rand.Rand, err string) {
	if f.err == "" || f.share > 0.01 {
		f.err, f.hangs = err, false
		f.share = secondsBetween(rng, 3, 12).Seconds() / f.length.Seconds()
	}
}

// luck has the random draws of one sweep, and what has gone wrong in it so far.
type luck struct {
	rng      *rand.Rand
	draws    [scoreTrials]float64 // uniform, and fixed for each trial
	lengths  [scoreTrials]time.Duration
	isPruned [scoreTrials]bool
	block    int64 // the unlucky one
	victim   int64 // an unlucky trial
	onset    int   // the number of attempts before a misfortune that comes later

	now        time.Duration // since the sweep was submitted
	starts     int           // attempts so far
	isPlanning bool          // only what depends on the configuration applies

	outageFrom, outageUntil time.Duration // both are 0 until an outage begins
	brokenFrom              time.Duration // of the last worker
}

func newLuck(seed uint64, hasPruner bool) *luck {
	l := &luck{rng: rand.New(rand.NewPCG(seed, 7)), block: int64(seed % scoreBlocks), brokenFrom: forever}
	l.victim = 8 + l.rng.Int64N(32)
	l.onset = 8 + l.rng.IntN(32)
	pruner := rand.New(rand.NewPCG(seed, 8))
	for i := range scoreTrials {
		l.draws[i] = l.rng.Float64()
		l.lengths[i] = scaleDuration(time.Hour, portableExp(0.3*l.rng.NormFloat64()))
		l.isPruned[i] = hasPruner && pruner.IntN(2) == 0
	}
	return l
}

// portableExp is math.Exp for small x. The last bit of math.Exp depends on the CPU, and a nanosecond can change the order of events.
func portableExp(x float64) float64 {
	sum := 1.0
	for k := 30.0; k > 0; k-- {
		sum = 1 + x*sum/k
	}
	return sum
}

// fateOf returns the course of an attempt that starts now.
func (l *luck) fateOf(m misfortune, trial int64, onLastWorker bool) fate {
	f := fate{length: l.lengths[trial], share: 1}
	for _, cause := range m.causes {
		cause(l, trial, onLastWorker, &f)
	}
	stop := prunedShare * (1 - f.evaluation)
	if l.isPruned[trial] && !f.isQuiet && f.share > stop { // the pruner comes before a later crash or hang
		return fate{length: f.length, epochs: f.epochs, share: stop, evaluation: f.evaluation, isPruned: true}
	}
	return f
}

// plannedFates returns the course of each trial on a healthy cluster, without bad luck.
func (l *luck) plannedFates(m misfortune) (fates []fate) {
	l.isPlanning = true
	for trial := range int64(scoreTrials) {
		fates = append(fates, l.fateOf(m, trial, false))
	}
	l.isPlanning = false
	return fates
}

// fateCause changes the fate of an attempt.
type fateCause func(l *luck, trial int64, onLastWorker bool, f *fate)

// trialFilter selects the attempts that a cause applies to.
type trialFilter func(l *luck, trial int64) bool

func invalidIf(applies trialFilter) fateCause {
	return func(l *luck, trial int64, _ bool, f *fate) {
		if applies(l, trial) {
			f.failAtOnce(l.rng, "AssertionError: embed_dim must be divisible by num_heads")
		}
	}
}

func invalidRegion(share float64) fateCause {
	return invalidIf(func(l *luck, trial int64) bool { return l.draws[trial] < share })
}

// fillsSharedMemoryIf is like invalidIf, with an error that looks transient.
func fillsSharedMemoryIf(applies trialFilter) fateCause {
	return func(l *luck, trial int64, _ bool, f *fate) {
		if applies(l, trial) {
			f.failAtOnce(l.rng, fmt.Sprintf("RuntimeError: unable to write to file </torch_%d_4>: No space left on device (28)", trial))
		}
	}
}

// outageHitsSetup moves the error of an outage into the setup, as if each attempt ran in a new job of a cluster.
func outageHitsSetup(_ *luck, _ int64, _ bool, f *fate) { f.inSetup = f.inOutage }

func crashesLateIf(applies trialFilter) fateCause {
	return func(l *luck, trial int64, _ bool, f *fate) {
		if f.err == "" && applies(l, trial) {
			f.err = "NameError: name 'test_laoder' is not defined"
		}
	}
}

func crashesByChance(probability float64) fateCause {
	return func(l *luck, _ int64, _ bool, f *fate) {
		if !l.isPlanning && f.err == "" && l.rng.Float64() < probability {
			f.err = fmt.Sprintf("RuntimeError: DataLoader worker (pid %d) is killed by signal: Bus error.", l.rng.IntN(1e5))
			f.share = l.rng.Float64()
		}
	}
}

// outageAtStart fails all attempts that start during some time. A %s in the error becomes a random word.
func outageAtStart(length time.Duration, err string) fateCause {
	return func(l *luck, _ int64, _ bool, f *fate) {
		if l.isPlanning {
			return
		}
		if l.outageUntil == 0 {
			l.outageFrom, l.outageUntil = l.now, l.now+length
		}
		if l.now >= l.outageUntil {
			return
		}
		word := make([]byte, 6)
		for i := range word {
			word[i] = byte('g' + l.rng.IntN(20)) // no hexadecimal digits, which would look like an ID
		}
		f.err, f.inOutage = "", true
		f.failAtOnce(l.rng, strings.ReplaceAll(err, "%s", string(word)))
	}
}

// laterOutage is an outage that begins when the sweep has worked for a while.
func laterOutage(length time.Duration, err string) fateCause {
	begin := outageAtStart(length, err)
	return func(l *luck, trial int64, onLastWorker bool, f *fate) {
		if l.starts >= l.onset {
			begin(l, trial, onLastWorker, f)
		}
	}
}

func lastWorkerIsBroken(l *luck, _ int64, onLastWorker bool, f *fate) {
	if onLastWorker {
		l.brokenFrom = min(l.brokenFrom, l.now)
		f.err = ""
		f.failAtOnce(l.rng, "RuntimeError: no kernel image is available")
	}
}

func lastWorkerBreaksLater(l *luck, trial int64, onLastWorker bool, f *fate) {
	if l.starts >= l.onset/2 {
		lastWorkerIsBroken(l, trial, onLastWorker, f)
	}
}

// hangsIf makes attempts hang after a share of their training.
func hangsIf(applies trialFilter, share float64) fateCause {
	return func(l *luck, trial int64, _ bool, f *fate) {
		if applies(l, trial) {
			f.hangs, f.share = true, share
		}
	}
}

func hangsByChance(l *luck, _ int64, _ bool, f *fate) {
	if !l.isPlanning && l.rng.Float64() < 0.04 {
		f.hangs, f.share = true, l.rng.Float64()
	}
}

// slowVictim makes one trial take a multiple of the longest other one.
func slowVictim(factor float64) fateCause {
	return func(l *luck, trial int64, _ bool, f *fate) {
		if trial == l.victim {
			f.length = scaleDuration(slices.Max(l.lengths[:]), factor)
		}
	}
}

func printsOnlyAtEnd(_ *luck, _ int64, _ bool, f *fate) { f.isQuiet = true }

func evaluatesLong(_ *luck, _ int64, _ bool, f *fate) { f.evaluation = 0.8 }

// blocksDifferInLength gives each block its own number of epochs. The shortest trials then evaluate for longer than any other trial runs.
func blocksDifferInLength(l *luck, trial int64, _ bool, f *fate) {
	const fewest = 4
	f.epochs = []int64{20, fewest, 40, 10}[(trial/scoreBlockSize+l.block)%scoreBlocks]
	f.length = scaleDuration(f.length, float64(f.epochs)/scoreEpochs)
	if f.epochs == fewest {
		f.length, f.evaluation = 25*f.length, 24.0/25
	}
}

// misfortunes returns the rows of the scorecard.
func misfortunes() []misfortune {
	const (
		system         = "OSError: [Errno 116] Stale file handle"
		varyingSystem  = "HTTPError: 503 Service Unavailable (request %s)"
		unknown        = "RuntimeError: the license server does not answer"
		varyingUnknown = "StoreError: shard %s is offline"
	)
	errs := []struct{ name, text string }{{"system", system}, {"system varying", varyingSystem}, {"unknown", unknown}, {"unknown varying", varyingUnknown}}
	every := func(*luck, int64) bool { return true }
	isVictim := func(l *luck, trial int64) bool { return trial == l.victim }
	invalidBlock := invalidIf(func(l *luck, trial int64) bool { return trial/scoreBlockSize == l.block })
	threeCrashLate := crashesLateIf(func(l *luck, trial int64) bool { return trial%16 == l.victim%16 })

	var rows []misfortune
	add := func(name string, kind misfortuneKind, method scoreMethod, causes ...fateCause) {
		row := misfortune{name: name, kind: kind, method: method, causes: causes}
		rows = append(rows, row)
		if kind == kindOutage || kind == kindEndlessOutage {
			row.name, row.restarts = name+", restart", true
			rows = append(rows, row)
		}
	}
	add("none", kindHarmless, scoreGrid)
	add("5x slower printing", kindHarmless, scoreGrid, slowVictim(5))
	add("5x slower silent", kindHarmless, scoreGrid, slowVictim(5), printsOnlyAtEnd)
	add("50x slower printing", kindHarmless, scoreGrid, slowVictim(50))
	add("50x slower silent", kindHarmless, scoreGrid, slowVictim(50), printsOnlyAtEnd)
	add("5x slower, long evaluation", kindHarmless, scoreGrid, slowVictim(5), evaluatesLong)
	add("50x slower, long evaluation", kindHarmless, scoreGrid, slowVictim(50), evaluatesLong)

	add("invalid block", kindInvalid, scoreGrid, invalidBlock)
	add("invalid corner", kindInvalid, scoreGrid, invalidIf(func(_ *luck, trial int64) bool { return trial >= scoreBlockSize && trial%scoreBlockSize >= 8 }))
	add("invalid last 14", kindInvalid, scoreGrid, invalidIf(func(_ *luck, trial int64) bool { return trial >= scoreTrials-14 }))
	add("invalid 40% of random", kindInvalid, scoreRandom, invalidRegion(0.4))
	add("invalid 75% of random", kindInvalid, scoreRandom, invalidRegion(0.75))
	add("invalid 60% of search", kindInvalid, scoreSearch, invalidRegion(0.6))
	add("looks transient, last 14", kindInvalid, scoreGrid, fillsSharedMemoryIf(func(_ *luck, trial int64) bool { return trial >= scoreTrials-14 }))
	add("looks transient, 75% of random", kindInvalid, scoreRandom, fillsSharedMemoryIf(func(l *luck, trial int64) bool { return l.draws[trial] < 0.75 }))
	add("looks transient, 60% of search", kindInvalid, scoreSearch, fillsSharedMemoryIf(func(l *luck, trial int64) bool { return l.draws[trial] < 0.6 }))
	add("3 crash late", kindInvalid, scoreGrid, threeCrashLate)
	add("block crashes late", kindInvalid, scoreGrid, crashesLateIf(func(l *luck, trial int64) bool { return trial/scoreBlockSize == max(l.block, 1) }))

	add("broken worker", kindBrokenWorker, scoreGrid, lastWorkerIsBroken)
	add("worker breaks later", kindBrokenWorker, scoreGrid, lastWorkerBreaksLater)
	add("block + broken worker", kindBrokenWorker, scoreGrid, invalidBlock, lastWorkerIsBroken)

	add("chance crash 2%", kindChance, scoreGrid, crashesByChance(0.02))
	add("chance crash 20%", kindChance, scoreGrid, crashesByChance(0.2))
	add("block + chance 20%", kindChance, scoreGrid, invalidBlock, crashesByChance(0.2))

	for _, err := range errs {
		add("outage 30s "+err.name, kindOutage, scoreGrid, laterOutage(30*time.Second, err.text))
		add("outage 20m "+err.name, kindOutage, scoreGrid, laterOutage(20*time.Minute, err.text))
		add("outage 3h "+err.name, kindOutage, scoreGrid, laterOutage(3*time.Hour, err.text))
		if !strings.Contains(err.text, "%s") {
			add("outage 20m in search "+err.name, kindOutage, scoreSearch, laterOutage(20*time.Minute, err.text))
			add("outage 30s at start "+err.name, kindOutage, scoreGrid, outageAtStart(30*time.Second, err.text))
			add("outage 20m at start "+err.name, kindOutage, scoreGrid, outageAtStart(20*time.Minute, err.text))
		}
	}
	add("outage 20m in setup", kindOutage, scoreGrid, laterOutage(20*time.Minute, varyingSystem), outageHitsSetup)
	add("outage 30s at start in setup", kindOutage, scoreGrid, outageAtStart(30*time.Second, varyingSystem), outageHitsSetup)
	add("block + outage 20m", kindOutage, scoreGrid, invalidBlock, laterOutage(20*time.Minute, unknown))
	add("late crash + outage 3h", kindOutage, scoreGrid, threeCrashLate, laterOutage(3*time.Hour, system))
	add("chance 20% + outage 20m", kindOutage, scoreGrid, crashesByChance(0.2), laterOutage(20*time.Minute, unknown))

	add("chance hang", kindHang, scoreGrid, hangsByChance)
	add("one always hangs", kindHang, scoreGrid, hangsIf(isVictim, 0.5))
	add("one never exits", kindHang, scoreGrid, hangsIf(isVictim, 1))
	add("none ever exits", kindHang, scoreGrid, hangsIf(every, 1))
	add("hang + 50x slower", kindHang, scoreGrid, slowVictim(50), hangsByChance)
	add("hang + several lengths", kindHang, scoreGrid, blocksDifferInLength, hangsByChance)

	add("always fails at once", kindBrokenScript, scoreGrid, invalidIf(every))
	add("always fails after training", kindBrokenScript, scoreGrid, crashesLateIf(every))
	add("outage forever system", kindEndlessOutage, scoreGrid, laterOutage(forever, system))
	add("outage forever unknown", kindEndlessOutage, scoreGrid, laterOutage(forever, unknown))
	add("outage forever unknown varying", kindEndlessOutage, scoreGrid, laterOutage(forever, varyingUnknown))
	return rows
}
