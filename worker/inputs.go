package worker

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"maps"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"swath/internal/memo"
	"swath/sweeps"
	"swath/worker/code"
	"swath/worker/outputpaths"
)

// The worker reports the content of the files that an attempt's Python has read, and the coordinator compares the attempts. The files of
// data are left out, because they are compared whether or not Python opens them.

// inputVersion identifies a version of a file by its metadata.
type inputVersion struct {
	dir, name      string
	size, modified int64
}

// inputDigests has the digest of each version; it is empty for credentials, which may be renewed.
var inputDigests = memo.Cache[inputVersion, string]{MaxEntries: maxRememberedFiles}

const (
	maxInputs = 2000
	// thinnedInputs is how many of more files than that are kept. Each attempt may have read others, so that each needs a record of its own.
	thinnedInputs = 200
	// maxDigestedBytes bounds what one look at a record reads.
	maxDigestedBytes = 256 << 20
)

// input is a file as an attempt has first read it.
type input struct {
	code.FileOpen
	digest string
}

// digestInputs returns the inputs among the entries of the attempt's record, by name.
func (at *attempt) digestInputs(opens code.Opens) map[string]input {
	if at.task.Sources == nil || len(opens) == 0 {
		return nil
	}
	inputs, countByType, bytesLeft := map[string]input{}, map[string]int{}, int64(maxDigestedBytes)
	run := at.currentProvenance()
	hasWrapper := run == nil || !code.IsPython(run.Program) // which may prepare a module for each trial
	for _, f := range opens {
		name, isShared := at.nameOfOpened(f.Path)
		source := at.recordedSources()[name]
		if _, isKnown := inputs[name]; isKnown || !isShared || f.Operation == code.OpCopy || !at.mayBeInput(name) {
			continue
		}
		if hasWrapper && at.isInVersion(name) {
			continue
		}
		isNew := at.opens.hasArisenMeanwhile(f)
		key := inputVersion{at.opens.dir, name, f.Size, f.Modified}
		digest, isKnown := inputDigests.Get(key)
		switch {
		case f.Operation == code.OpWrite && (f.Modified == 0 || isNew):
			continue // the attempt has created it
		case at.sweepOpens().isWritten(name):
			digest = sweeps.DigestOutput
		case !at.sweepOpens().countsAsInput(name, isNew && !at.isInVersion(name)):
			continue
		case isKnown:
		case f.IsVersionOf(source) && f.Size <= code.MaxWholeInput && !source.Omitted:
			digest = source.Digest
		case bytesLeft < 0, at.isInVersion(name) && !f.IsCurrent(): // the code version still shows an edit
			continue
		default:
			bytesLeft -= min(f.Size, code.MaxWholeInput)
			countByType[path.Ext(name)]++
			digest = digestAsFound(f, countByType[path.Ext(name)] <= thinnedInputs)
			inputDigests.Put(key, digest)
		}
		if digest != "" {
			inputs[name] = input{f, digest}
		}
	}
	return inputs
}

// recordedSources returns the files that the sweep has recorded, by path.
func (at *attempt) recordedSources() map[string]sweeps.SourceFile {
	return at.agent.sourcesByPath.GetOrCompute(at.task.Sources, func() map[string]sweeps.SourceFile {
		files := map[string]sweeps.SourceFile{}
		for _, f := range at.task.Sources.Files {
			files[f.Path] = f
		}
		return files
	})
}

func (at *attempt) isInVersion(name string) bool {
	f, isRecorded := at.recordedSources()[name]
	return isRecorded && f.InVersion()
}

// digestAsFound returns the digest of the version that Python found. If that is gone, it equals no other version's. Searching a
// whole dataset for credentials would take too long, so that needs mayBeSecret.
func digestAsFound(f code.FileOpen, mayBeSecret bool) string {
	if f.IsCurrent() {
		if mayBeSecret && !code.IsScript(f.Path) && code.LooksLikeCredentials(f.Source()) {
			return ""
		}
		if digest := code.InputDigest(f.Source()); f.IsCurrent() {
			return digest
		}
	}
	return fmt.Sprintf("%d bytes of %d", f.Size, f.Modified)
}

// mayBeInput reports whether a file that trials share is compared by what Python has read of it.
func (at *attempt) mayBeInput(name string) bool {
	isListed := slices.ContainsFunc(at.task.Data, func(d sweeps.Data) bool { return strings.HasPrefix(name+"/", d.Path+"/") })
	isSharedOnPurpose := !at.task.ReportsModelUse && outputpaths.HasModelExtension(name)
	return !isListed && !isSharedOnPurpose && utf8.ValidString(name) && code.MayBeInput(name)
}

// countsAsInput reports whether a file is compared. One that has arisen during an attempt may be that attempt's work, unless others have only read it.
func (all *sweepOpens) countsAsInput(name string, hasArisen bool) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	if !hasArisen && len(all.inputs) < maxRememberedFiles {
		all.inputs[name] = true
	}
	return !hasArisen || all.inputs[name]
}

// recordInputs adds the inputs of a script that has ended to its provenance.
func (at *attempt) recordInputs() {
	inputs := at.digestInputs(at.readOpens())
	if run := at.currentProvenance(); len(inputs) == 0 || run == nil || run.Files == nil {
		return
	}
	names := slices.Sorted(maps.Keys(inputs))
	if len(names) >= maxInputs*9/10 { // the record was probably full
		names = thinInputs(names)
	}
	// Each sweep stores its own record, so the ID must differ between sweeps.
	reads := &sweeps.SourceText{Version: string(at.start.Ref.Sweep)}
	for _, name := range names {
		in, role := inputs[name], sweeps.FileRead
		if in.digest != sweeps.DigestOutput && (at.opens.hasArisenMeanwhile(in.FileOpen) || !in.IsCurrent()) {
			role = sweeps.FileReadWhileWritten
		}
		reads.Files = append(reads.Files, sweeps.SourceFile{Path: name, Digest: in.digest, Role: role, Omitted: true})
	}
	reads.ComputeID()
	at.mu.Lock()
	defer at.mu.Unlock()
	at.provenance = at.provenance.WithReads(reads)
}

// thinInputs keeps the files of rare types, such as configs, and a sample of the others in which different attempts tend to agree.
func thinInputs(names []string) []string {
	counts := map[string]int{}
	for _, name := range names {
		counts[path.Ext(name)]++
	}
	slices.SortFunc(names, func(a, b string) int {
		return cmp.Or(cmp.Compare(counts[path.Ext(a)], counts[path.Ext(b)]), cmp.Compare(crc32.ChecksumIEEE([]byte(a)), crc32.ChecksumIEEE([]byte(b))))
	})
	return slices.Sorted(slices.Values(names[:thinnedInputs]))
}
