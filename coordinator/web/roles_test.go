package web_test

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"

	"swath/coordinator"
	"swath/coordinator/access"
	"swath/coordinator/api"
	"swath/coordinator/dispatch"
	"swath/coordinator/files"
	"swath/coordinator/storetest"
	"swath/coordinator/web"
	"swath/internal/chunk"
	"swath/internal/shell"
	"swath/internal/testutil"
	"swath/proto/wire"
	"swath/sweeps"
)

// right is what a call needs. Its value lists the roles that have it.
type right string

const (
	anybody   right = "worker viewer researcher admin"
	reads     right = "viewer researcher admin"
	readsCode right = "researcher admin"
	submits   right = "researcher admin (as the caller)"
	changes   right = "owner admin" // the owner is a researcher
	uploads   right = "owner admin (without an audit entry)"
	transfers right = "admin (with an audit entry)"
	manages   right = "admin"
	works     right = "worker"
)

func (r right) isHeldBy(role sweeps.Role, isOwner bool) bool {
	holders := strings.Fields(string(r))
	ownerHoldsIt := slices.Contains(holders, "owner") && role == sweeps.RoleResearcher && isOwner
	return ownerHoldsIt || slices.Contains(holders, string(role))
}

// attempt is a request. In it, SWEEP stands for a sweep of its own, and SOURCE for a sweep file.
type attempt struct {
	needs   right
	request string // JSON; for HTTP, it follows the path
	state   sweeps.SweepState
}

const (
	ended   = sweeps.SweepFinished
	running = sweeps.SweepRunning
	paused  = sweeps.SweepPaused
	removed = sweeps.SweepState("removed") // it is only in a backup

	ofSweep = `{"sweep": "SWEEP"}`
	ofTrial = `{"trial": "SWEEP/0"}`
)

// calls has every gRPC method, without its package, and every HTTP route.
var calls = map[string][]attempt{
	"SweepService/ListSweeps": {{reads, `{}`, ended}},
	"SweepService/GetSweep":   {{reads, ofSweep, ended}},
	"SweepService/WatchSweep": {{reads, ofSweep, ended}},
	"SweepService/ListTrials": {{reads, ofSweep, ended}},
	"SweepService/QueryTrials": {
		{reads, ofSweep, ended},
		{reads, `{"sweep": "SWEEP", "by_column": true}`, ended},
		{reads, `{"sweeps": ["SWEEP"], "group_by": "db, hub_token, error", "agg": "count()"}`, ended},
		{reads, `{"sweep": "SWEEP", "by_column": true, "show": "config.api_key"}`, ended},
	},
	"SweepService/ListMetrics":  {{reads, ofSweep, ended}},
	"SweepService/FindTrials":   {{reads, `{"trials": ["SWEEP/0"]}`, ended}},
	"SweepService/ReadSeries":   {{reads, `{"sweep": "SWEEP", "metric": "loss"}`, ended}},
	"SweepService/ReadLog":      {{reads, ofTrial, ended}},
	"SweepService/ExplainTrial": {{reads, ofTrial, ended}, {reads, `{"trial": "SWEEP/next"}`, running}},
	"SweepService/FindReusable": {{reads, `{"source": SOURCE}`, ended}},
	"SweepService/ListPeople":   {{reads, `{}`, ended}},
	"SweepService/ListActs":     {{reads, `{}`, ended}},
	"SweepService/ListWorkers":  {{anybody, `{}`, ended}},

	"SweepService/Submit": {
		{submits, `{"id": "SWEEP-new", "name": "SWEEP-new", "source": SOURCE, "submitted_by": "ben"}`, ended},
		{uploads, `{"id": "SWEEP", "source": SOURCE}`, ended},
	},
	"ImportService/ImportSweep":  {{submits, `{"id": "SWEEP-new", "name": "SWEEP-new", "source": IMPORTED, "trials": [{"params_json": "eyJ4IjoxfQ==", "state": "finished"}]}`, ended}},
	"SweepService/CancelSweep":   {{changes, ofSweep, running}},
	"SweepService/PauseSweep":    {{changes, ofSweep, running}},
	"SweepService/ResumeSweep":   {{changes, ofSweep, paused}},
	"SweepService/StopTrials":    {{changes, `{"sweep": "SWEEP", "indices": [0]}`, running}},
	"SweepService/DiscardTrials": {{changes, `{"sweep": "SWEEP", "indices": [0]}`, ended}},
	"SweepService/TagTrials":     {{changes, `{"sweep": "SWEEP", "indices": [0], "add": ["good"]}`, ended}},
	"SweepService/RerunSweep":    {{changes, `{"sweep": "SWEEP", "indices": [0], "finished": true}`, ended}},
	"SweepService/ExtendTrials": {
		{changes, `{"sweep": "SWEEP", "indices": [0], "changes": ["x=9"]}`, ended},
		{changes, `{"sweep": "SWEEP", "seed_name": "split_seed"}`, ended},
		{changes, `{"sweep": "SWEEP", "seeds": {"indices": [0], "total": 2}}`, ended},
		{changes, `{"sweep": "SWEEP", "settle": {"max_seeds": 5}}`, ended},
	},
	"SweepService/RereadSweep": {{changes, `{"sweep": "SWEEP", "rules": [{"name": "loss"}]}`, ended}},
	"SweepService/EditSweep": {
		{changes, `{"sweep": "SWEEP", "source": SOURCE}`, ended},
		{changes, `{"sweep": "SWEEP", "name": "SWEEP-renamed"}`, ended},
		{changes, `{"sweep": "SWEEP", "by": "anna"}`, ended},
		{transfers, `{"sweep": "SWEEP", "by": "carl"}`, ended},
		{transfers, `{"sweep": "SWEEP", "by": "carl", "preview": true}`, ended},
	},
	"SweepService/RemoveSweep": {{changes, ofSweep, ended}},
	"SweepService/CleanSweep": {
		{changes, `{"sweep": "SWEEP", "checkpoints": true}`, ended},
		{readsCode, `{"sweep": "SWEEP", "checkpoints": true, "dry_run": true}`, ended},
	},
	"SweepService/RestoreSweep":   {{changes, ofSweep, removed}, {manages, `{"sweep": "SWEEP", "backup": "b"}`, removed}},
	"SweepService/Backup":         {{manages, `{}`, ended}},
	"SweepService/AdmitWorker":    {{manages, `{}`, ended}},
	"SweepService/ReportLauncher": {{manages, `{}`, ended}},

	"WorkerService/Session":                 {{works, `{}`, ended}},
	"CheckpointService/UploadCheckpoint":    {{works, `{}`, ended}},
	"CheckpointService/ReportFiles":         {{works, `{}`, ended}},
	"CheckpointService/ReportSharedStorage": {{works, `{}`, ended}},
	"CheckpointService/SupplyChunk":         {{works, `{}`, ended}},
	readCheckpoint:                          {{anybody, `{"digest": "DIGEST"}`, ended}},
	"CheckpointService/ListCheckpoints":     {{reads, ofSweep, ended}},
	"CodeService/UploadCode":                {{uploads, `{"begin": {"sweep_id": "SWEEP"}}`, ended}},
	"CodeService/FindData":                  {{uploads, `{"sweep_id": "SWEEP"}`, ended}},
	"CodeService/GetSourceText":             {{readsCode, ofSweep, ended}, {readsCode, `{"attempt": {"sweep_id": "SWEEP", "attempt": 1}}`, ended}},
	"CodeService/CompareCode":               {{readsCode, ofSweep, ended}},
	"CodeService/LocateData":                {{works, `{}`, ended}},
	"ArtifactService/UploadArtifacts":       {{works, `{}`, ended}},
	"ArtifactService/ListArtifacts":         {{reads, ofSweep, ended}},
	"ArtifactService/ReadArtifact":          {{reads, `{"sweep_id": "SWEEP", "name": "a"}`, ended}},

	"AccessService/Join":                    {{anybody, `{}`, ended}},
	"AccessService/Renew":                   {{anybody, `{}`, ended}},
	"AccessService/CreateToken":             {{manages, `{}`, ended}},
	"AccessService/ListAccess":              {{manages, `{}`, ended}},
	"AccessService/Revoke":                  {{manages, `{"name": "nobody"}`, ended}},
	"AccessService/GetDashboard":            {{reads, `{}`, ended}},
	"Health/Check":                          {{anybody, `{}`, ended}},
	"Health/List":                           {{anybody, `{}`, ended}},
	"Health/Watch":                          {{anybody, `{}`, ended}},
	"ServerReflection/ServerReflectionInfo": {{reads, `{}`, ended}},

	"POST /api/sweeps":           {{submits, `/api/sweeps {"source": SOURCE, "name": "SWEEP-new"}`, ended}},
	"POST /api/plan":             {{readsCode, `/api/plan {"source": SOURCE}`, ended}},
	"DELETE /api/sweeps/{sweep}": {{changes, "", ended}},
	"POST /api/sweeps/{sweep}/{action}": {
		{changes, `/api/sweeps/SWEEP/pause`, running},
		{changes, `/api/sweeps/SWEEP/resume`, paused},
		{changes, `/api/sweeps/SWEEP/cancel`, running},
		{changes, `/api/sweeps/SWEEP/stop {"indices": [0]}`, running},
		{changes, `/api/sweeps/SWEEP/rerun {"indices": [0]}`, ended},
		{changes, `/api/sweeps/SWEEP/repeat {"indices": [0], "seeds": 1}`, ended},
		{changes, `/api/sweeps/SWEEP/settle {"max_seeds": 5}`, ended},
	},
	"POST /api/sweeps/{sweep}/edit":       {{changes, `/api/sweeps/SWEEP/edit {"source": SOURCE}`, ended}},
	"POST /api/sweeps/{sweep}/tag":        {{changes, `/api/sweeps/SWEEP/tag {"indices": [0], "add": ["good"]}`, ended}},
	"POST /api/workers/{worker}/{action}": {{manages, "/api/workers/box/drain", ended}},

	"GET /api/alive":                                      {{reads, "", ended}},
	"GET /api/home":                                       {{reads, "", ended}},
	"GET /api/sweeps":                                     {{reads, "", ended}},
	"GET /api/sweeps/{sweep}":                             {{reads, "", ended}},
	"GET /api/sweeps/{sweep}/trials":                      {{reads, "", ended}, {reads, "/api/sweeps/SWEEP/trials?format=csv", ended}},
	"GET /api/sweeps/{sweep}/trials/{index}":              {{reads, "", ended}},
	"GET /api/sweeps/{sweep}/columns":                     {{reads, "", ended}},
	"GET /api/sweeps/{sweep}/match":                       {{reads, "", ended}},
	"GET /api/sweeps/{sweep}/curves":                      {{reads, "", ended}},
	"GET /api/sweeps/{sweep}/means":                       {{reads, "", ended}},
	"GET /api/sweeps/{sweep}/answer":                      {{reads, "", ended}},
	"GET /api/sweeps/{sweep}/changes":                     {{readsCode, "", ended}},
	"GET /api/sweeps/{sweep}/comparability":               {{reads, "", ended}},
	"GET /api/sweeps/{sweep}/best":                        {{reads, "", ended}},
	"GET /api/sweeps/{sweep}/models/{index}":              {{reads, "", ended}},
	"GET /api/sweeps/{sweep}/models/{index}/archive":      {{reads, "", ended}},
	"GET /api/sweeps/{sweep}/groups":                      {{reads, "", ended}},
	"GET /api/sweeps/{sweep}/importance":                  {{reads, "", ended}},
	"GET /api/sweeps/{sweep}/log/{index}":                 {{reads, "", ended}},
	"GET /api/sweeps/{sweep}/artifacts":                   {{reads, "", ended}},
	"GET /api/sweeps/{sweep}/artifacts/{index}/{name...}": {{reads, "", ended}},
	"GET /api/workers":                                    {{reads, "", ended}},
	"GET /api/events":                                     {{reads, "/api/events?sweep=SWEEP", ended}, {reads, "/api/events", ended}},
	"GET /metrics":                                        {{anybody, "", ended}},
	logoutRoute:                                           {{reads, "", ended}},
}

const logoutRoute, readCheckpoint = "DELETE /api/login", "CheckpointService/ReadCheckpoint"

// Every role tries every call on its own sweep, on another's, and on one without an owner.
func TestEveryRoleTriesEveryCall(t *testing.T) {
	testutil.Slow(t)
	for _, role := range sweeps.JoinRoles {
		t.Run(string(role), func(t *testing.T) {
			t.Parallel()
			l := newLab(t, role)
			for _, call := range l.allCalls() {
				if len(calls[call.name]) == 0 {
					t.Errorf("%s is new: add it to calls, with the right that it needs", call.name)
				}
				for i, a := range calls[call.name] {
					for _, owner := range owners {
						l.try(call, a, sweepOf(call.name, i, owner), owner)
						if call.name == logoutRoute {
							break // the membership has ended
						}
					}
				}
			}
		})
	}
}

func TestAWordAsAPasswordStaysInAColleaguesScript(t *testing.T) {
	testutil.Slow(t)
	l, sweep := newLab(t, sweeps.RoleResearcher), sweepOf("CodeService/GetSourceText", 0, "ben")
	const script = "print(args.correcthorse)"
	text := sweeps.SourceText{ID: "other", Files: []sweeps.SourceFile{{Path: "train.py", Text: script}, {Path: "config.yaml", Text: "password: correcthorse"}}}
	sw, err := l.store.Sweep(sweep)
	l.must(err)
	sw.Code.Sources = text.ID
	l.must(errors.Join(l.store.Commit(dispatch.Changes{Sweeps: []*sweeps.Sweep{sw}}), l.store.PutSourceText(sw.ID, text)))
	answer, err := l.endpoint("CodeService/GetSourceText").send(ofSweep, sweep)
	if !strings.Contains(answer, script) || !strings.Contains(answer, "password: (left out)") {
		t.Errorf("the colleague gets %q (%v)", answer, err)
	}
}

func (l *lab) endpoint(name string) endpoint {
	all := l.allCalls()
	return all[slices.IndexFunc(all, func(e endpoint) bool { return e.name == name })]
}

func TestOnlyWorkersAndAdminsDownloadASnapshot(t *testing.T) {
	testutil.Slow(t)
	for _, role := range sweeps.JoinRoles {
		l, archive := newLab(t, role), []byte(othersSecret)
		u, err := l.c.Files.BeginDataUpload(t.Context(), "of-ben", chunk.Digest(archive), int64(len(archive)))
		l.must(err)
		l.must(errors.Join(u.Write(0, archive), u.Finish(t.Context())))
		u.Close()
		answer, err := l.endpoint(readCheckpoint).send(fmt.Sprintf(`{"digest": %q}`, chunk.Digest(archive)), "")
		if want := role == sweeps.RoleWorker || role == sweeps.RoleAdmin; strings.Contains(answer, othersSecret) != want {
			t.Errorf("the %s gets %q (%v)", role, answer, err)
		}
	}
}

// The caller is anna.
var owners = []string{"anna", "ben", ""}

func sweepOf(call string, attempt int, owner string) string {
	return fmt.Sprintf("s%d-%d-%s0", slices.Index(callNames, call), attempt, owner)
}

var callNames = slices.Sorted(maps.Keys(calls))

func (l *lab) try(call endpoint, a attempt, sweep, owner string) {
	t := l.t
	what := fmt.Sprintf("%s %s on the sweep of %q", call.name, a.request, owner)
	before, entries := l.snapshot(sweep), len(l.auditLog())
	l.file = labFile("anna")
	if l.role == sweeps.RoleAdmin { // an edit must keep the command
		l.file = labFile(owner)
	}
	answer, err := call.send(a.request, sweep)
	log := l.auditLog()
	isChanged, newEntries := l.snapshot(sweep) != before, log[:len(log)-entries]

	isAllowed := a.needs.isHeldBy(l.role, owner == "anna")
	switch {
	case errors.Is(err, errRefused) == isAllowed:
		t.Errorf("%s: allowed is %t, but the error is %v", what, isAllowed, err)
	case !isAllowed:
		if isChanged || len(newEntries) > 0 {
			t.Errorf("%s was refused, but has changed something", what)
		}
	case a.needs == changes || a.needs == transfers || a.needs == submits:
		if err != nil || len(newEntries) == 0 || newEntries[0].By != "anna" {
			t.Errorf("%s: the error is %v, and the audit log got %+v", what, err, newEntries)
		}
		if st, err := l.c.Sweep(sweep + "-new"); err == nil && st.By != "anna" {
			t.Errorf("%s makes a sweep of %q", what, st.By)
		}
	case isChanged && len(newEntries) == 0:
		t.Errorf("%s has changed the sweep without an audit entry", what)
	}
	mustNotSee := []string{othersSecret, annasSecret}
	switch l.role {
	case sweeps.RoleResearcher:
		mustNotSee = mustNotSee[:1]
	case sweeps.RoleAdmin:
		mustNotSee = nil
	}
	if call.name == readCheckpoint || strings.HasSuffix(call.name, "/archive") {
		isExact := l.role == sweeps.RoleAdmin || l.role == sweeps.RoleWorker || (l.role == sweeps.RoleResearcher && owner == "anna")
		isComplete := strings.Contains(answer, "the weights") && strings.Contains(answer, "args.json")
		if isAllowed && (!isComplete || strings.Contains(answer, "args.bin.left-out.txt") == isExact || strings.Contains(answer, privateWord(owner)) != isExact) {
			t.Errorf("%s: an exact copy is %t, but the answer is %q (%v)", what, isExact, strings.ReplaceAll(answer, "\x00", ""), err)
		}
		if isExact {
			mustNotSee = nil
		}
	}
	l.checkLacks(what, fmt.Sprint(answer, err), mustNotSee...)
	if l.role == sweeps.RoleAdmin && showsSecretsToAdmins[call.name] && a.request == calls[call.name][0].request {
		if !strings.Contains(answer, secretOf(owner)) {
			t.Errorf("%s shows no secret to an admin (%v)", what, err)
		}
	}

	// Reports and exports are made from such answers.
	if a.needs == reads && isAllowed && !strings.Contains(call.name, " ") {
		l.wantsNoSecrets = true
		answer, err = call.send(a.request, sweep)
		l.wantsNoSecrets = false
		l.checkLacks(what+" for a report", fmt.Sprint(answer, err), othersSecret, annasSecret)
	}
}

func (l *lab) checkLacks(what, answer string, secrets ...string) {
	for _, secret := range secrets {
		if at := strings.Index(answer, secret); at >= 0 {
			l.t.Errorf("%s shows a secret: %q", what, answer[max(0, at-60):min(len(answer), at+30)])
		}
	}
}

// showsSecretsToAdmins has calls that prove that the secrets are planted.
var showsSecretsToAdmins = map[string]bool{
	"SweepService/GetSweep": true, "SweepService/ListTrials": true, "SweepService/QueryTrials": true, "SweepService/FindTrials": true,
	"SweepService/ReadLog": true, "SweepService/ExplainTrial": true, "CodeService/GetSourceText": true, "ArtifactService/ReadArtifact": true,
	"GET /api/sweeps/{sweep}/log/{index}": true, "GET /api/sweeps/{sweep}/trials/{index}": true, "GET /api/sweeps/{sweep}/artifacts/{index}/{name...}": true,
}

// One of these is a part of every planted secret.
const annasSecret, othersSecret = "0ofAnna", "0ofOthers"

func secretOf(owner string) string {
	if owner == "anna" {
		return annasSecret
	}
	return othersSecret
}

// secretForms has a text for each form of secret. PLACE makes the secrets of each place different, so that no other place hides them.
var secretForms = []string{
	"hf_SECRETPLACEaaaaaaaaaaaaaaaaaaaa",
	"https://ben:SECRETPLACE1@git.example.org/tools.git",
	"https://data.example.org/set?token=SECRETPLACE2",
	"Server=db;Password=SECRETPLACE3",
	"https://hooks.slack.com/services/SECRETPLACE4",
	"wandb login SECRETPLACE5",
}

var places = []string{"env", "setup", "command", "constant", "varied", "code", "config"}

// planted returns each form of secret for some places, separated by spaces.
func planted(owner string, places ...string) string {
	var texts []string
	for _, place := range places {
		texts = append(texts, strings.NewReplacer("SECRET", secretOf(owner), "PLACE", place).Replace(strings.Join(secretForms, " ")))
	}
	return strings.Join(texts, " ")
}

// namedSecrets are the secrets of labFile and labCode that only their names show.
const namedSecrets = "SECRET-env SECRET-setup SECRET-option SECRET-constant SECRET-config"

// privateValue and privateWord have neither a telling name nor a known form. Only their places, env and setup, make them private.
func privateValue(owner string) string { return `q7"` + secretOf(owner) + `x4Z\é9kW2p'Lm8` }
func privateWord(owner string) string  { return "r3Jx" + secretOf(owner) + "v6Tq1Bn5" }

// printedPrivately is what a script makes of them: plain, escaped, and shortened as a worker shortens an error.
func printedPrivately(owner string) string {
	value, word := privateValue(owner), privateWord(owner)
	return fmt.Sprintf(" %s %q %+q %s %s… …%s %s", value, value, value, shell.Quote(value), word[:len(word)-7], word[3:], word)
}

func labFile(owner string) string {
	return strings.ReplaceAll(fmt.Sprintf(`method: grid
command: [python, train.py, --config, config.yaml, --password, SECRET-option, %q, "${args}"]
metric: {name: loss, goal: minimize}
env: {HF_TOKEN: SECRET-env, SOURCES: %q, PLACE: %q}
setup: [export DB_PASSWORD=SECRET-setup, %q, %q]
parameters:
  x: {values: [1, 2]}
  hub_token: {value: SECRET-constant}
  sources: {value: %q}
  db: {values: [%q, local]}
zip: [[x, db]]
`, planted(owner, "command"), planted(owner, "env"), privateValue(owner), planted(owner, "setup"), "fetch "+privateWord(owner),
		planted(owner, "constant"), planted(owner, "varied")), "SECRET", secretOf(owner))
}

func labCode(owner string) sweeps.SourceText {
	script := fmt.Sprintf("import argparse, yaml\np = argparse.ArgumentParser()\np.add_argument('--config')\nyaml.safe_load(open(p.parse_args().config))\nrun(%q)\n", planted(owner, "code"))
	config := fmt.Sprintf("api_key: %s-config\nsources: %q\n", secretOf(owner), planted(owner, "config"))
	return sweeps.SourceText{ID: "text", Version: "v", Files: []sweeps.SourceFile{
		{Path: "train.py", Text: script}, {Path: "config.yaml", Text: config},
		{Path: "sweep.yaml", Text: labFile(owner), Role: sweeps.FileOfProject},
		{Path: "kaggle.json", Text: secretOf(owner) + "-file", Role: sweeps.FileOfProject},
	}}
}

// printed is what a careless script prints and saves: all its secrets.
func printed(owner string) string {
	return planted(owner, places...) + " " + strings.ReplaceAll(namedSecrets, "SECRET", secretOf(owner)) + printedPrivately(owner)
}

// lab is a coordinator with both APIs, and a member who calls them.
type lab struct {
	t        *testing.T
	role     sweeps.Role
	c        *coordinator.Coordinator
	store    *storetest.Mem
	server   *grpc.Server
	conn     *grpc.ClientConn
	pages    *web.Server
	identity *x509.Certificate
	digests  map[string]string // of a checkpoint, by sweep

	file           string // the sweep file in the current request
	wantsNoSecrets bool
}

func labSweep(id, owner string, state sweeps.SweepState) (*sweeps.Sweep, []*sweeps.Trial) {
	begun := time.Now().Add(-time.Hour)
	sw := &sweeps.Sweep{ID: sweeps.SweepID(id), Name: id, By: owner, Source: []byte(labFile(owner)), File: "s.yaml", State: state, Created: begun, Next: 1}
	sw.Code = sweeps.Code{Version: "v", Sources: "text"}
	if state == paused {
		sw.Reason = printed(owner)
	}
	if state != running && state != paused {
		sw.State, sw.Next, sw.Ended = ended, 2, begun.Add(time.Minute)
	}
	sw.DispatchedTrials, sw.Counts.Finished = sw.Next, sw.Next
	var trials []*sweeps.Trial
	for i := range sw.Next {
		trials = append(trials, &sweeps.Trial{
			TrialKey: sweeps.TrialKey{Sweep: sw.ID, Index: i}, ID: sweeps.TrialID(fmt.Sprintf("%016x", i+1)), State: sweeps.TrialFinished, Attempt: 1,
			Params:     sweeps.Params{"x": i + 1, "hub_token": secretOf(owner) + "-constant", "sources": planted(owner, "constant"), "db": []string{planted(owner, "varied"), "local"}[i]},
			WorkerName: "box", Started: begun, Ended: begun.Add(time.Second), Outcome: sweeps.Outcome{Class: sweeps.ClassOK, Message: printed(owner)},
			Metrics: map[string]sweeps.Summary{"loss": sweeps.Summary{}.Add(sweeps.Point{Metric: "loss", Value: float64(i)})},
			Run: &sweeps.Provenance{
				ID: "r", Code: "v", Files: &sweeps.RunFiles{Sources: "text"}, Env: []string{"DB_PASSWORD=" + secretOf(owner) + "-setup"},
				Command: []string{"env", "HF_TOKEN=" + secretOf(owner) + "-env", "PLACE=" + privateValue(owner), "train", "--password", secretOf(owner) + "-option", planted(owner, "command"), "${args}"},
			},
		})
	}
	return sw, trials
}

func labCheckpoint(t *testing.T, sw *sweeps.Sweep) []byte {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	err := w.AddFS(fstest.MapFS{
		"report": {Data: []byte(sw.Name + printedPrivately(sw.By))}, "checkpoint/model.pt": {Data: []byte("\x80the weights")},
		"checkpoint/args.json": {Data: []byte(printed(sw.By))}, "checkpoint/args.bin": {Data: []byte("\x80" + privateWord(sw.By))},
	})
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return archive.Bytes()
}

// emptyBackup is a backup that has only the record of a sweep.
type emptyBackup struct {
	files.SweepBackup
	sweep *sweeps.Sweep
}

func (b emptyBackup) Sweep() *sweeps.Sweep                       { return b.sweep }
func (b emptyBackup) CreatedAt() time.Time                       { return b.sweep.Ended }
func (emptyBackup) RestoreTrials(func(*sweeps.Trial)) error      { return nil }
func (emptyBackup) BestEpochs() ([]sweeps.KeptCheckpoint, error) { return nil, nil }
func (emptyBackup) Close()                                       {}

func newLab(t *testing.T, role sweeps.Role) *lab {
	t.Helper()
	l := &lab{t: t, role: role, store: storetest.NewMem(), digests: map[string]string{}}
	blobs := &storetest.MemBlobs{}
	var records dispatch.Changes
	backups := map[string]*sweeps.Sweep{}
	for call, attempts := range calls {
		for i, a := range attempts {
			for _, owner := range owners {
				sw, trials := labSweep(sweepOf(call, i, owner), owner, a.state)
				if a.state == removed {
					backups[sw.Name] = sw
					continue
				}
				records.Sweeps, records.Trials = append(records.Sweeps, sw), append(records.Trials, trials...)
				note := printed(owner)
				records.Annotations = append(records.Annotations, sweeps.AnnotationChange{Sweep: sw.ID, Indices: []int64{0}, Add: []string{privateWord(owner)}, Note: &note})
				if call == readCheckpoint || strings.HasSuffix(call, "/archive") {
					archive := labCheckpoint(t, sw)
					digest := chunk.Digest(archive)
					l.must(errors.Join(blobs.Append(digest, 0, archive), blobs.Complete(digest)))
					trials[0].Checkpoints = []sweeps.Checkpoint{{Attempt: 1, Digest: digest, Size: int64(len(archive))}}
					l.digests[string(sw.ID)] = digest
				}
			}
		}
	}
	l.must(l.store.Commit(records))
	logs, artifacts := &storetest.MemLogs{}, &storetest.MemArtifacts{}
	for _, sw := range records.Sweeps {
		ref, output := sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: sw.ID}, Attempt: 1}, printed(sw.By)
		_, err := logs.Append(ref, "stdout", 0, []byte(output))
		l.must(errors.Join(err, l.store.PutSourceText(sw.ID, labCode(sw.By)),
			artifacts.Put(sweeps.Artifact{Ref: ref, Name: "a", Size: int64(len(output)), Kept: true}, strings.NewReader(output))))
	}
	log := slog.New(slog.DiscardHandler)
	cfg := coordinator.Config{Dispatch: dispatch.DefaultConfig(), Log: log, Artifacts: artifacts, Blobs: blobs}
	cfg.FindInBackup = func(_, name string) (files.SweepBackup, error) { return emptyBackup{sweep: backups[name]}, nil }
	l.c = coordinator.New(l.store, &storetest.MemMetrics{}, logs, cfg)
	ctx, cancel := context.WithCancel(context.Background())
	stopped := make(chan error, 1)
	go func() { stopped <- l.c.Run(ctx) }()
	<-l.c.Ready()
	t.Cleanup(func() { cancel(); l.must(<-stopped) })

	// An edit leaves secrets in an earlier version of the file, and in the differences that the audit log has.
	rotated := sweeps.Edit{Source: []byte(strings.ReplaceAll(labFile("ben"), othersSecret+"setup", othersSecret+"again")), File: "s.yaml"}
	_, _, err := l.c.Edit(t.Context(), sweepOf("SweepService/GetSweep", 0, "ben"), rotated)
	l.must(err)

	members, err := access.Open(t.TempDir(), time.Now)
	l.must(err)
	opt := optionsFor(l.c)
	opt.Access = members
	l.pages, l.server = web.New(opt), api.NewServer(l.c, log, api.Options{Access: members})
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	l.must(err)
	go func() { _ = l.server.Serve(listener) }() // it ends with the test
	t.Cleanup(func() { l.pages.Close(); l.server.Stop() })

	_, token, err := members.CreateToken(sweeps.JoinToken{Role: role, Name: "anna"}, time.Hour)
	l.must(err)
	identity, err := wire.Join(t.Context(), listener.Addr().String(), token, "ben", grpc.WithNoProxy())
	l.must(err)
	text, err := identity.PEM()
	l.must(err)
	pair, err := tls.X509KeyPair(text, text)
	l.must(err)
	l.identity = pair.Leaf
	l.conn, err = grpc.NewClient("passthrough:///"+listener.Addr().String(), wire.WithIdentity(identity), grpc.WithNoProxy())
	l.must(err)
	t.Cleanup(func() { _ = l.conn.Close() }) // nothing is in flight any more
	return l
}

func (l *lab) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *lab) json(v any) string {
	text, err := json.Marshal(v)
	l.must(err)
	return string(text)
}

// snapshot returns what is stored of a sweep.
func (l *lab) snapshot(name string) string {
	sw, err := l.store.Sweep(name)
	if err != nil {
		return err.Error()
	}
	trials, err := l.store.Rows(sw.ID, []int64{0, 1, 2})
	l.must(err)
	tags, err := l.store.Annotations(sw.ID)
	l.must(err)
	return l.json([]any{sw, trials, tags})
}

func (l *lab) auditLog() []sweeps.AuditEntry {
	list, err := l.c.AuditLog("", 0)
	l.must(err)
	return list
}

var errRefused = errors.New("permission denied")

// endpoint is a gRPC method or an HTTP route.
type endpoint struct {
	name string
	send func(request, sweep string) (answer string, err error)
}

// allCalls lists what the servers offer. The logout is last.
func (l *lab) allCalls() (list []endpoint) {
	for _, service := range slices.Sorted(maps.Keys(l.server.GetServiceInfo())) {
		descriptor, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(service))
		l.must(err)
		methods := descriptor.(protoreflect.ServiceDescriptor).Methods()
		for i := range methods.Len() {
			m := methods.Get(i)
			list = append(list, endpoint{fmt.Sprint(descriptor.Name(), "/", m.Name()), func(request, sweep string) (string, error) { return l.sendGRPC(m, request, sweep) }})
		}
	}
	patterns := slices.DeleteFunc(l.pages.Patterns(), func(p string) bool { return p == logoutRoute })
	for _, pattern := range append(patterns, logoutRoute) {
		list = append(list, endpoint{pattern, func(request, sweep string) (string, error) { return l.sendHTTP(pattern, request, sweep) }})
	}
	return list
}

const edit = "priority: 1\n"

func (l *lab) sendGRPC(m protoreflect.MethodDescriptor, request, sweep string) (answer string, err error) {
	imported := "trainer: imported\nmethod: grid\nmetric: {name: loss, goal: minimize}\nparameters: {x: {values: [1]}}\n"
	request = strings.NewReplacer("SWEEP", sweep, "DIGEST", l.digests[sweep], "SOURCE", l.json([]byte(l.file+edit)), "IMPORTED", l.json([]byte(imported))).Replace(request)
	in := dynamicpb.NewMessage(m.Input())
	l.must(protojson.Unmarshal([]byte(request), in))

	ctx, cancel := context.WithCancel(l.t.Context())
	defer cancel()
	ctx = metadata.AppendToOutgoingContext(ctx, "swath-user-bin", "ben") // only the certificate may name a member
	if l.wantsNoSecrets {
		ctx = wire.WithoutSecrets(ctx)
	}
	if l.role == sweeps.RoleResearcher && strings.HasSuffix(sweep, "ben0") {
		ctx = metadata.AppendToOutgoingContext(ctx, "swath-confirm", "yes") // it must be refused, not asked
	}
	stream, err := l.conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, fmt.Sprint("/", m.Parent().FullName(), "/", m.Name()))
	l.must(err)
	_, _ = stream.SendMsg(in), stream.CloseSend() // receiving gives the reason of a failure
	for {
		out := dynamicpb.NewMessage(m.Output())
		switch err := stream.RecvMsg(out); {
		case errors.Is(err, io.EOF):
			return answer, nil
		case status.Code(err) == codes.PermissionDenied:
			return answer, errors.Join(errRefused, err)
		case err != nil:
			return answer, err
		}
		encoded, err := proto.Marshal(out) // unlike JSON, it keeps bytes as they are
		l.must(err)
		answer += string(encoded)
		if m.FullName() == "grpc.health.v1.Health.Watch" { // it never ends
			return answer, nil
		}
	}
}

// firstEvent ends a stream of events after the first one about sweeps.
type firstEvent struct {
	*httptest.ResponseRecorder
	end func()
}

func (w firstEvent) Flush() {
	if strings.Count(w.Body.String(), "data:") > 1 { // the first is a greeting
		w.end()
	}
}

func (l *lab) sendHTTP(pattern, request, sweep string) (answer string, err error) {
	method, path, _ := strings.Cut(pattern, " ")
	if request == "" {
		request = path
	}
	request = strings.NewReplacer("SWEEP", sweep, "{sweep}", sweep, "{index}", "0", "{name...}", "a", "SOURCE", l.json(l.file+edit)).Replace(request)
	path, body, _ := strings.Cut(request, " ")
	ctx, cancel := context.WithCancel(l.t.Context())
	defer cancel()
	r := httptest.NewRequestWithContext(ctx, method, path, strings.NewReader(body))
	r.TLS = &tls.ConnectionState{PeerCertificates: []*x509.Certificate{l.identity}}
	w := firstEvent{httptest.NewRecorder(), cancel}
	l.pages.ServeHTTP(w, r)
	switch w.Code {
	case http.StatusOK:
		return w.Body.String(), nil
	case http.StatusForbidden:
		return "", fmt.Errorf("%w: %s", errRefused, w.Body)
	}
	return "", fmt.Errorf("%d: %s", w.Code, w.Body)
}
