package sweeps

import (
	"cmp"
	"slices"

	"swath/internal/plural"
)

// This file has the one table that says what a change of the project means for an action that adds trials to earlier results.

// ChangeKind is what has changed since the trials of a sweep ran. Its value is the row's title in the manual.
type ChangeKind string

// The kinds of changes.
const (
	ChangeOfCode         ChangeKind = "the code version"
	ChangeOfInput        ChangeKind = "another file that trials have read"
	ChangeOfData         ChangeKind = "a file under `data`"
	ChangeOfPackage      ChangeKind = "an imported package"
	ChangeOfUnlistedData ChangeKind = "the time of unlisted data that the script names"
	ChangeOfUnseenFile   ChangeKind = "a script in another language, or any script or config if trials have no record of their reads"
	ChangeOfOtherFile    ChangeKind = "any other script or config, such as `plot.py`"
	ChangeOfOutputs      ChangeKind = "added `outputs`"
	ChangeOfSharedOutput ChangeKind = "added `outputs`, after a warning about shared files"
)

// Change is a difference between a project and the results of a sweep.
type Change struct {
	Kind        ChangeKind
	Paths       []string // or the packages with their versions; may be empty
	Description string   // a clause that names the files and the trials
	// IsPartial says that the sweep already runs the project's version. It then resumes, and its results name the old trials.
	IsPartial bool
}

// DescribeResults says how the earlier results differ, after words such as "its trials".
func (c Change) DescribeResults() string {
	paths := cmp.Or(plural.JoinAtMost(c.Paths, 3), "some files")
	switch c.Kind {
	case ChangeOfCode:
		return "ran another version of the program"
	case ChangeOfData:
		return "had other data in " + paths
	case ChangeOfPackage:
		return "ran before the change of " + paths
	case ChangeOfUnlistedData, ChangeOfUnseenFile:
		return "ran before " + paths + " changed"
	case ChangeOfSharedOutput:
		return "shared files that `outputs` may now separate"
	default:
		return "read another version of " + paths
	}
}

// Action is a way to add trials to earlier results. Its value is the column's title in the manual.
type Action string

// The actions.
const (
	ActionContinue Action = "Running the same search again"
	ActionWiden    Action = "Running a changed search"
	ActionReuse    Action = "`reuse`"
	ActionCommand  Action = "`rerun`, `resume`, `extend`" // by which a user asks for the current version
)

// Verdict is what an action does after a change. Its value is the cell's text in the manual.
type Verdict string

// The verdicts, from the mildest to the strictest.
const (
	VerdictNone     Verdict = "continues"
	VerdictNote     Verdict = "continues, with a note"
	VerdictWithhold Verdict = "continues, but may withhold the winner"
	VerdictAnew     Verdict = "starts anew"
)

// Actions has the columns of [ChangeTable].
var Actions = [...]Action{ActionContinue, ActionWiden, ActionReuse, ActionCommand}

// ChangeRow has the verdict on a kind of change for each of [Actions].
type ChangeRow struct {
	Kind     ChangeKind
	Verdicts [len(Actions)]Verdict
}

// ChangeTable is the table. A new time alone does not cost an interrupted sweep its results. Reuse compares outputs, because it also hands over models.
var ChangeTable = []ChangeRow{
	{ChangeOfCode, [...]Verdict{VerdictAnew, VerdictAnew, VerdictAnew, VerdictWithhold}},
	{ChangeOfInput, [...]Verdict{VerdictAnew, VerdictAnew, VerdictAnew, VerdictWithhold}},
	{ChangeOfData, [...]Verdict{VerdictAnew, VerdictAnew, VerdictAnew, VerdictWithhold}},
	{ChangeOfPackage, [...]Verdict{VerdictAnew, VerdictAnew, VerdictAnew, VerdictWithhold}},
	{ChangeOfUnlistedData, [...]Verdict{VerdictNote, VerdictAnew, VerdictAnew, VerdictNote}},
	{ChangeOfUnseenFile, [...]Verdict{VerdictNote, VerdictAnew, VerdictNote, VerdictNote}},
	{ChangeOfOtherFile, [...]Verdict{VerdictNote, VerdictNote, VerdictNote, VerdictNote}},
	{ChangeOfOutputs, [...]Verdict{VerdictNone, VerdictNone, VerdictAnew, VerdictNone}},
	{ChangeOfSharedOutput, [...]Verdict{VerdictAnew, VerdictAnew, VerdictAnew, VerdictNone}},
}

// VerdictOn returns what an action does after a kind of change.
func VerdictOn(kind ChangeKind, action Action) Verdict {
	row := slices.IndexFunc(ChangeTable, func(r ChangeRow) bool { return r.Kind == kind })
	return ChangeTable[row].Verdicts[slices.Index(Actions[:], action)]
}

// Changes are all differences between a project and the results of a sweep.
type Changes []Change

// ReasonToStartAnew is [Change.DescribeResults] for the first change that keeps an action from using the earlier results; empty for none.
func (l Changes) ReasonToStartAnew(action Action) string {
	for _, c := range l {
		if VerdictOn(c.Kind, action) == VerdictAnew && !(c.IsPartial && action == ActionContinue) {
			return c.DescribeResults()
		}
	}
	return ""
}

var changeOfWarning = map[WarningKind]ChangeKind{
	WarnCodeChanged: ChangeOfCode, WarnInput: ChangeOfInput, WarnDataChanged: ChangeOfData, WarnPackages: ChangeOfPackage, WarnFilesChanged: ChangeOfOtherFile,
}

// Changes returns the changes that some warnings report.
func (l Warnings) Changes() (list Changes) {
	for _, w := range l {
		if kind, isChange := changeOfWarning[w.Kind]; isChange {
			list = append(list, Change{Kind: kind, Paths: w.Paths, Description: w.Problem})
		}
	}
	return list
}

// ProjectState is what a client finds in a sweep's directory now.
type ProjectState struct {
	Sources SourceText
	Reads   SourceText // has the files of [ProjectComparison.Inputs]
	// Packages is as in [Provenance]. It is empty unless Installation is known.
	Packages     string
	Installation Installation
}

// ProjectComparison says which results of a sweep came from other files or packages than a [ProjectState] has.
type ProjectComparison struct {
	Differences Warnings
	Inputs      []string // see [InputsOfResults]
	HasPackages bool     // the results have recorded theirs
}
