//go:build linux && system

package inputs_test

import "math/rand/v2"

const (
	trials         = 6
	firstRunTrials = 2 // if the sweep file is run twice

	codeFile = "lib.py" // Python imports it, and a shell sources it
	dataFile = "data/labels.csv"
)

type mode string

const (
	local    mode = "local"    // `swath run` alone
	inPlace  mode = "worker"   // a worker in the project
	snapshot mode = "snapshot" // the same, with code: snapshot
)

// cache is what each trial writes under data.
type cache string

const (
	noCache      cache = "none"
	createdOnce  cache = "once"
	alikeCache   cache = "alike"
	varyingCache cache = "varying"
)

type action string

const (
	nothing action = "nothing"
	edit    action = "edit"
	touch   action = "touch"
	rewrite action = "rewrite" // with the same content
	replace action = "replace" // by a new file with the same content, as editors and git do
)

// event is what the user does to a file.
type event struct {
	action  action
	file    string
	restart bool // the process that runs the trials is killed before the action, and started again after it
}

type scenario struct {
	mode        mode
	cache       cache
	isPython    bool          // a local run can then keep the submitted code
	betweenRuns event         // zero if the sweep file is run once
	during      map[int]event // by the turn of the running trial, which counts from 0 in the order of their starts
}

// drawScenario covers each pair of a mode and a cache in twelve consecutive seeds.
//
// It leaves out what swath is known to misjudge: files that the user adds to the data, an edit among thousands of files, edits during
// successive short trials, and an edit of data with a snapshot while trials create a cache once.
func drawScenario(seed uint64) scenario {
	rng := rand.New(rand.NewPCG(seed, 0))
	s := scenario{
		mode:   []mode{local, inPlace, snapshot}[seed%3],
		cache:  []cache{noCache, createdOnce, alikeCache, varyingCache}[seed%4],
		during: map[int]event{},
	}
	s.isPython = s.mode == local && seed%5 < 3
	firstTurn := 0
	if rng.IntN(4) == 0 {
		s.betweenRuns = s.drawEvent(rng)
		firstTurn = firstRunTrials
	}
	for range 1 + rng.IntN(3) {
		turn := firstTurn + rng.IntN(trials-firstTurn)
		e := s.drawEvent(rng)
		e.restart = e.action == nothing || rng.IntN(4) == 0
		isNextToEdit := s.during[turn-1].action == edit || s.during[turn+1].action == edit
		if e.action != edit || !isNextToEdit {
			s.during[turn] = e
		}
	}
	return s
}

func (s scenario) drawEvent(rng *rand.Rand) event {
	actions := []action{edit, edit, edit, touch, rewrite, replace, nothing}
	e := event{action: actions[rng.IntN(len(actions))], file: []string{codeFile, dataFile}[rng.IntN(2)]}
	if e.action == edit && s.mode == snapshot && s.cache == createdOnce {
		e.file = codeFile
	}
	return e
}

// hasOneCommand reports whether the user starts the sweep only once, and so never asks for an edit.
func (s scenario) hasOneCommand() bool {
	for _, e := range s.during {
		if e.restart && s.mode == local {
			return false
		}
	}
	return s.betweenRuns == event{}
}

// mayLookShared reports whether the user writes a file during several trials. Trials this short then seem to write it themselves.
func (s scenario) mayLookShared(file string) bool {
	writes := 0
	for _, e := range s.during {
		if e.file == file && e.action != nothing {
			writes++
		}
	}
	return writes > 1
}
