package worker

import (
	"swath/sweeps"
	"swath/worker/view"
)

// This file warns of recursive searches that miss files, because a view or a snapshot has links where the project has directories.

// searchableText returns the program's source, its command and its parameters.
func (at *attempt) searchableText() string {
	return view.SearchableText(at.agent.provenances.programIn(at, at.program.dir), at.task, at.start.Params)
}

// warnOfLinkedSubdirs warns if the program seems to search a directory whose subdirectories are links.
func (at *attempt) warnOfLinkedSubdirs(partial []string) {
	if len(partial) == 0 {
		return
	}
	if text := view.DescribeLinkedSubdirs(at.searchableText(), partial); text != "" {
		at.program.warn(sweeps.WarnLinkedData, "%s", text)
	}
}

// warnOfSearchInView warns if one of the first trials runs find, or searches its working directory, and meets links of its view there.
func (at *attempt) warnOfSearchInView(projectDir string) {
	if at.start.Ref.Index >= firstTrials {
		return
	}
	if text := view.DescribeIncompleteSearch(at.searchableText(), at.view.Dir(), projectDir); text != "" {
		at.program.warn(sweeps.WarnLinkedData, "%s", text)
	}
}
