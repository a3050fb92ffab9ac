package boltstore

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/bbolt"

	"swath/sweeps"
	"swath/sweeps/spec"
)

// This file converts the sweeps of earlier schemas, so that nothing outside the store knows their forms. A writer converts all of them in the
// transaction that raises the schema. A reader converts each one in memory.
//
// A converted sweep keeps its trials and results, and continues by today's rules. If a new rule would change which trials it has,
// migrateSweep must record the old one as plain data.

// migratedSchema is the first schema of state.db whose sweeps need no conversion.
const migratedSchema = 8

// formerFields are the fields of a sweep's record that only the schemas before 7 have.
type formerFields struct {
	// Features names the keys and the rules that the sweep's coordinator applied. Releases up to 1d76eb96 list none.
	Features []string `json:"features"`
	// Hint is the first warning, which releases up to 1d76eb96 kept apart from the others.
	Hint sweeps.Hint `json:"note"`
}

// comparedTrials is how many trials are compared with a sweep's plan to tell which of its keys had an effect.
const comparedTrials = 1000

// migrateSweeps converts all sweeps of a file.
func migrateSweeps(f *boltFile, tx *bbolt.Tx) error {
	list, err := (&stateStore{f: f}).readSweeps(tx)
	for _, sw := range list {
		if err == nil {
			err = putSweep(tx, sw)
		}
	}
	return err
}

// migrateSweep returns today's form of a sweep that was read from an earlier schema.
func (s *stateStore) migrateSweep(tx *bbolt.Tx, number []byte, sw *sweeps.Sweep) (_ *sweeps.Sweep, err error) {
	if s.f.schema < 7 {
		if sw, err = s.migrateToSchema7(tx, number, sw); err != nil {
			return nil, err
		}
	}
	for i, w := range sw.Warnings {
		sw.Warnings[i] = w.WithFactsFromText()
	}
	histories, err := s.formerCommands.Load(struct{}{}, func() (commandHistories, error) { return commandsInAuditLog(tx) })
	sw.Commands = histories[sw.ID]
	return sw, err
}

type commandHistories map[sweeps.SweepID]sweeps.CommandHistory

// commandsInAuditLog returns the commands of all sweeps, which only the audit log has up to schema 7.
func commandsInAuditLog(tx *bbolt.Tx) (commandHistories, error) {
	histories := commandHistories{}
	bucket := tx.Bucket(auditBucket)
	if bucket == nil {
		return histories, nil
	}
	return histories, bucket.ForEach(func(_, record []byte) error {
		var a sweeps.AuditEntry
		_ = json.Unmarshal(record, &a) // a damaged entry names no command, and must not keep the home from opening
		h := histories[a.Sweep]
		if a.By != "swath" && slices.Contains([]string{"rerun", "resume", "extend", "edit"}, a.Command) {
			h.VersionRequests.Add(a.At)
		}
		switch a.Command {
		case "rerun":
			h.Reruns.Add(a.At)
		case "discard":
			h.AddDiscard(a.At, indicesIn(a.Detail))
		}
		histories[a.Sweep] = h
		return nil
	})
}

// indicesIn returns the numbers in a text such as "trials 3 5".
func indicesIn(text string) (list []int64) {
	for word := range strings.FieldsSeq(text) {
		if index, err := strconv.ParseInt(word, 10, 64); err == nil {
			list = append(list, index)
		}
	}
	return list
}

// migrateToSchema7 converts a sweep of schema 5 or 6.
func (s *stateStore) migrateToSchema7(tx *bbolt.Tx, number []byte, sw *sweeps.Sweep) (*sweeps.Sweep, error) {
	var former formerFields
	if err := json.Unmarshal(tx.Bucket(sweepsBucket).Get(number), &former); err != nil {
		return nil, newDamagedError(s.f.path, err)
	}
	sw.Warnings = slices.Concat(warningsOfHint(former.Hint), sw.Warnings)
	sw.ExactComparisons = !slices.Contains(former.Features, "rounded-constraints")
	sw.ExactSteps = true
	sw.HadSoftLimit = slices.Contains(former.Features, "time_limit.soft")
	sw.Code.Config = sweeps.ConfigRule(strings.TrimSuffix(string(sw.Code.Config), "-only")) // it kept the sweep from older workers
	sw.Source = withByteOrderMark(sw.Source)
	for i, v := range sw.Versions {
		sw.Versions[i].Source = withByteOrderMark(v.Source)
	}
	if sw.Recovery.Since.IsZero() { // earlier crashes get no second chance
		now := time.Now()
		sw.Recovery = sweeps.Recovery{Since: now, ResumedAt: now}
	}

	active, err := s.readFirstTrials(tx, liveBucket, number, sw.Counts.Running+sw.Counts.Pending())
	if err != nil {
		return nil, err
	}
	recountPendingTrials(sw, active)

	var first []*sweeps.Trial
	if len(former.Features) == 0 {
		if first, err = s.readFirstTrials(tx, trialsBucket, number, comparedTrials); err != nil {
			return nil, err
		}
	}
	sw = spec.DisableIgnoredKeys(sw, former.Features, first)
	sw.Source = spec.DisableConstraintsWithUnits(sw.Source)

	if file, err := spec.ParseSweep(sw); err == nil {
		sw.Unguarded = file.RemoveDefaultGuard()
		sw.ResumesPromotions = file.Budget != nil && !file.Budget.Resume && !file.Budget.ResumeStated
		hasReadOutput := sw.DispatchedTrials > 0 && file.RunsScript() && len(file.OutputRules()) > 0
		if hasReadOutput && !slices.Contains(former.Features, "final-values") {
			sw.Reading = sweeps.ReadingOutdated
		}
	}
	return sw, nil
}

// warningsOfHint converts the hint of a sweep, which has the trial's index in its text.
func warningsOfHint(h sweeps.Hint) sweeps.Warnings {
	var trial int64
	if _, err := fmt.Sscanf(h.Text, "trial %d:", &trial); err != nil {
		return h.Warnings(sweeps.WholeSweep)
	}
	_, h.Text, _ = strings.Cut(h.Text, ": ")
	return h.Warnings(trial)
}

// withByteOrderMark marks a sweep file that earlier releases took for UTF-16 because of a zero byte in its first character.
func withByteOrderMark(source []byte) []byte {
	switch bytes.IndexByte(source, 0) {
	case 0:
		source = slices.Concat([]byte("\xfe\xff"), source)
	case 1:
		source = slices.Concat([]byte("\xff\xfe"), source)
	}
	if bytes.HasPrefix(source, []byte("\xfe\xff")) || bytes.HasPrefix(source, []byte("\xff\xfe")) {
		return source[:len(source)-len(source)%2] // they ignored a stray last byte
	}
	return source
}

// recountPendingTrials corrects the counts of release 026a5fd, which took unstarted trials for retrying ones.
func recountPendingTrials(sw *sweeps.Sweep, active []*sweeps.Trial) {
	var counts sweeps.Counts
	for _, t := range active {
		counts.Add(t.State, t.Attempts(), 1)
	}
	sw.Counts.Retrying, sw.Counts.Unstarted = counts.Retrying, counts.Unstarted
}

// readFirstTrials returns at most limit of a sweep's trials that a bucket lists.
func (s *stateStore) readFirstTrials(tx *bbolt.Tx, bucket, number []byte, limit int64) (list []*sweeps.Trial, err error) {
	c := tx.Bucket(bucket).Cursor()
	for k, _ := c.Seek(number); bytes.HasPrefix(k, number) && int64(len(list)) < limit; k, _ = c.Next() {
		t, err := s.readTrial(tx, binary.BigEndian.Uint32(number), sweeps.TrialKey{Index: rowIndex(k)})
		if err != nil {
			return nil, err
		}
		list = append(list, t)
	}
	return list, nil
}
