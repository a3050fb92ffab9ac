//go:build linux && system

package inputs_test

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"swath/results/apijson"
	"swath/sweeps"
)

// reading has the versions of a file that a trial read before and after its gate.
type reading struct{ before, after int }

func (s *session) checkWarnings() {
	var status struct {
		Name     string
		Notes    []string
		Warnings []apijson.Warning
	}
	s.check(json.Unmarshal([]byte(s.query("status", "--json").Out), &status))
	if status.Name != "s" && s.edits == 0 {
		s.t.Errorf("nothing was edited, but the new sweep %s repeats the finished trials", status.Name)
	}
	if s.edits == 0 && slices.ContainsFunc(status.Notes, mentionOfChange.MatchString) {
		s.t.Errorf("nothing was edited, but the notes are %q", status.Notes)
	}
	var aboutCode, aboutData []apijson.Warning
	for _, w := range status.Warnings {
		isBlamedWrongly := func(file string) bool { return strings.Contains(w.Message, file) && !s.mayLookShared(file) }
		switch {
		case w.Kind == sweeps.WarnCodeChanged, w.Kind == sweeps.WarnFilesChanged:
			aboutCode = append(aboutCode, w)
		case w.Kind == sweeps.WarnDataChanged:
			aboutData = append(aboutData, w)
		case w.Kind == sweeps.WarnShared && slices.ContainsFunc([]string{codeFile, dataFile}, isBlamedWrongly):
			s.t.Errorf("the trials are blamed for what the user wrote: %s", w.Message)
		}
	}
	code, data := s.readings()
	for _, problem := range []string{judge(codeFile, code, aboutCode), judge(dataFile, data, aboutData)} {
		if problem != "" {
			s.t.Errorf("%s\nthe trials read the code %v and the data %v\nthe warnings are %+v", problem, code, data, status.Warnings)
		}
	}
	s.checkWinner(code, data)
}

// checkWinner checks that a local Python script keeps its code, and that only a mix of versions withholds the winner.
func (s *session) checkWinner(code, data []reading) {
	startsDiffer := func(readings []reading) bool {
		return slices.ContainsFunc(readings, func(r reading) bool { return r.before != readings[0].before })
	}
	if s.isPython && s.hasOneCommand() && startsDiffer(code) {
		s.t.Errorf("an edit has reached later trials, which read the code %v", code)
	}
	best := s.start("best", "--home", s.home).Wait()
	isMixed := startsDiffer(data) || (s.mode == local && startsDiffer(code))
	isUniform := len(trialsWithout(code[0].before, code))+len(trialsWithout(data[0].before, data)) == 0
	if (isUniform && best.Code != 0) || (isMixed && s.hasOneCommand() && best.Code == 0) {
		s.t.Errorf("the trials read the code %v and the data %v, but:\n%s", code, data, best.Transcript())
	}
}

// readings returns what the trials read, by their index.
func (s *session) readings() (code, data []reading) {
	rows := s.results()
	if len(rows) != trials {
		s.t.Fatalf("the sweep has %d trials, want %d", len(rows), trials)
	}
	code, data = make([]reading, trials), make([]reading, trials)
	for _, row := range rows {
		if row.State != "finished" {
			s.t.Fatalf("trial %d is %s:\n%s", row.Index, row.State, s.run.Wait().Transcript())
		}
		text, err := os.ReadFile(s.gateFile("read", int(row.Params["x"].(float64))))
		s.check(err)
		c, d := &code[row.Index], &data[row.Index]
		if _, err := fmt.Sscan(string(text), &c.before, &d.before, &c.after, &d.after); err != nil {
			s.t.Fatalf("trial %d found a file missing or empty: it read %q\n%s", row.Index, text, s.query("logs", row.Trial).Transcript())
		}
	}
	return code, data
}

// judge returns what is wrong with the warnings about a file; empty if nothing is. They must name exactly the trials that read another
// version than the current one. That is the submitted version if a rerun gets it from a copy, and otherwise the newest.
func judge(file string, readings []reading, warnings []apijson.Warning) string {
	oldest, newest := readings[0].before, 0
	for _, r := range readings {
		oldest, newest = min(oldest, r.before), max(newest, r.after)
	}
	if oldest == newest && len(warnings) > 0 {
		return "all trials read the same " + file + ", but swath warns"
	}
	named := namedTrials(warnings)
	ifNewest, ifOldest := trialsWithout(newest, readings), trialsWithout(oldest, readings)
	if slices.Equal(named, ifNewest) || slices.Equal(named, ifOldest) {
		return ""
	}
	return fmt.Sprintf("the warnings about %s name the trials %v, want %v or %v", file, named, ifNewest, ifOldest)
}

// trialsWithout returns the trials that did not read one version throughout.
func trialsWithout(version int, readings []reading) (indices []int) {
	for i, r := range readings {
		if r != (reading{version, version}) {
			indices = append(indices, i)
		}
	}
	return indices
}

var (
	mentionOfChange = regexp.MustCompile(`changed|edited`)

	trialList  = regexp.MustCompile(`trials? ([\d, and-]+) (?:had started|read another version|ran, so)`)
	trialRange = regexp.MustCompile(`(\d+)(?:-(\d+))?`)
)

func namedTrials(warnings []apijson.Warning) (indices []int) {
	for _, w := range warnings {
		for _, match := range trialRange.FindAllStringSubmatch(trialList.FindString(w.Message), -1) {
			first, _ := strconv.Atoi(match[1]) // it has only digits
			last, _ := strconv.Atoi(match[2])  // 0 for a single trial
			for i := first; i <= max(first, last); i++ {
				indices = append(indices, i)
			}
		}
	}
	slices.Sort(indices)
	return slices.Compact(indices)
}
