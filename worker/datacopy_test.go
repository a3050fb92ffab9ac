package worker

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"swath/internal/chunk"
	"swath/internal/fileio"
	"swath/sweeps"
	"swath/worker/upload"
)

func putFile(t *testing.T, path, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
		t.Fatal(err)
	}
}

// dataset is a directory with one file, and a coordinator that serves it.
type dataset struct {
	upload.Transfer
	data      sweeps.Data
	root      string
	manifest  *chunk.Manifest
	downloads atomic.Int64 // of chunks
}

func newDataset(t *testing.T, name, text string) *dataset {
	t.Helper()
	d := &dataset{root: filepath.Join(t.TempDir(), "images")}
	putFile(t, filepath.Join(d.root, name), text)
	dir, err := chunk.Scan(d.root)
	if err == nil {
		d.manifest, err = dir.BuildManifest(t.Context(), chunk.DigestCachePath(t.TempDir(), dir.Root), func(int64) {})
	}
	if err != nil {
		t.Fatal(err)
	}
	d.data = sweeps.Data{Path: "images", Digest: chunk.Digest(d.manifest.Encode()), Stamp: dir.Fingerprint()}
	return d
}

func (d *dataset) ReadCheckpoint(_ context.Context, digest string, offset int64, w io.Writer) (err error) {
	content := d.manifest.Encode()
	if digest != d.data.Digest {
		d.downloads.Add(1)
		if content, err = d.manifest.ReadPiece(d.root, 0, nil); err != nil {
			return err
		}
	}
	_, err = w.Write(content[offset:])
	return err
}

// dataAgent returns an agent with only the parts that copy data.
func dataAgent(t *testing.T) *Agent {
	home, log := t.TempDir(), slog.New(slog.DiscardHandler)
	t.Cleanup(func() { _ = chunk.Remove(home) }) // copies are read-only
	cfg := Config{Name: "host", Log: log, DataDir: filepath.Join(home, "shared")}
	return &Agent{cfg: cfg, log: log, cache: dirCache{dir: filepath.Join(home, "code")}, peers: newPeers(cfg, "w")}
}

func awaitedCopy() *copyProgress {
	p := &copyProgress{}
	p.waiters.Add(1)
	p.begin("host", "is copying", 0)
	return p
}

// copyTo copies the dataset into the agent's cache for a trial that runs in workDir, and checks the content of the copy.
func (d *dataset) copyTo(t *testing.T, a *Agent, workDir string) (dir string) {
	t.Helper()
	a.cfg.Transfer, a.peers.transfer = d, d
	dir = filepath.Join(a.cache.dir, dataPrefix+d.data.Digest[:16])
	if err := a.cache.copyData(t.Context(), a, d.data, filepath.Join(workDir, "images"), dir, false, awaitedCopy()); err != nil {
		t.Fatal(err)
	}
	if content, err := d.manifest.ReadPiece(filepath.Join(dir, "tree"), 0, nil); err != nil || chunk.Digest(content) != d.manifest.Pieces[0].Digest {
		t.Errorf("the copy has %q, %v", content, err)
	}
	return dir
}

func TestDataIsDownloadedOnlyIfTheMachineLacksIt(t *testing.T) {
	for _, c := range []struct {
		name, inWorkDir, inDataDir string
		downloads                  int64
	}{
		{"nowhere", "", "", 1},
		{"in the working directory", "pixels", "", 0},
		{"in the data directory", "", "pixels", 0},
		{"other content of the same size", "PIXELS", "", 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			d, a, workDir := newDataset(t, "a.png", "pixels"), dataAgent(t), t.TempDir()
			for dir, text := range map[string]string{workDir: c.inWorkDir, a.cfg.DataDir: c.inDataDir} {
				if text != "" {
					path := filepath.Join(dir, "images", "a.png")
					putFile(t, path, text)
					if err := os.Chtimes(path, time.Time{}, time.Unix(1e9, 0)); err != nil {
						t.Fatal(err)
					}
				}
			}
			if d.copyTo(t, a, workDir); d.downloads.Load() != c.downloads {
				t.Errorf("%d downloads, want %d", d.downloads.Load(), c.downloads)
			}
		})
	}
}

func TestChangedLocalDataIsReplacedByACopyAndLeftAlone(t *testing.T) {
	d, a, workDir := newDataset(t, "a.png", "pixels"), dataAgent(t), t.TempDir()
	local := filepath.Join(workDir, "images", "a.png")
	putFile(t, local, "pixels")
	d.copyTo(t, a, workDir)
	putFile(t, local, "the user's edit")
	d.copyTo(t, a, workDir)
	if got, err := os.ReadFile(local); string(got) != "the user's edit" {
		t.Errorf("the user's file has %q, %v", got, err)
	}
}

func TestNewVersionOfDataReusesTheChunksOfAnOldOne(t *testing.T) {
	a, renamed := dataAgent(t), newDataset(t, "b.png", "pixels")
	newDataset(t, "a.png", "pixels").copyTo(t, a, t.TempDir())
	if renamed.copyTo(t, a, t.TempDir()); renamed.downloads.Load() != 0 {
		t.Error("a chunk that is on this machine was downloaded")
	}
}

func TestTrialFailsWithoutItsData(t *testing.T) {
	d := newDataset(t, "a.png", "pixels")
	for _, c := range []struct {
		data sweeps.Data
		want string // in the error; empty if the data is used in place
	}{
		{d.data, ""},
		{sweeps.Data{Path: "images"}, ""},
		{sweeps.Data{Path: "missing"}, "does not have the data"},
		{sweeps.Data{Path: "images", File: "sub/a.png"}, "invalid path"},
		{sweeps.Data{Path: "images", Digest: "abc"}, "not a digest"},
		{sweeps.Data{Path: "images", Digest: d.data.Digest, Stamp: "other"}, "cannot download"},
	} {
		a := dataAgent(t)
		_, there, err := a.cache.findOrCopyData(&attempt{agent: a, task: &sweeps.Task{Data: []sweeps.Data{c.data}}}, &program{dir: filepath.Dir(d.root)})
		if there != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: found is %v, %v; want %q", c.data, there, err, c.want)
		}
	}
}

func TestDataQuotaEvictsTheLeastRecentlyUsedCopyThatNoTrialNeeds(t *testing.T) {
	for quota, want := range map[int64]string{0: "used old new", 400: "used old new", 399: "used new", 1: "used"} {
		a, names := dataAgent(t), []string{"used", "old", "new"}
		a.cfg.DataQuota = quota
		for i, name := range names {
			dir := filepath.Join(a.cache.dir, name)
			putFile(t, dir+".lock", "")
			err := errors.Join(os.Mkdir(dir, 0o755), os.Chtimes(dir+".lock", time.Time{}, time.Unix(1e9+int64(i), 0)))
			if err := errors.Join(err, fileio.ReplaceJSON(filepath.Join(dir, "copy.json"), copyRecord{Size: 100})); err != nil {
				t.Fatal(err)
			}
		}
		at := &attempt{dir: filepath.Join(filepath.Dir(a.cache.dir), "worker", "other", "attempts", "s-0-1")}
		err := errors.Join(at.recordDataUse("used"), a.cache.evictOrWaitForSpace(t.Context(), a, "next", 100, false, awaitedCopy()))
		// An attempt may begin to use a copy after it was chosen for eviction.
		err = errors.Join(err, a.cache.removeUnlessUsed(filepath.Join(a.cache.dir, "used")))
		var left []string
		for _, name := range names {
			if fileio.Exists(filepath.Join(a.cache.dir, name)) {
				left = append(left, name)
			}
		}
		if got := strings.Join(left, " "); err != nil || got != want {
			t.Errorf("a quota of %d leaves %q (%v), want %q", quota, got, err, want)
		}
	}
}

func TestCopyWaitsForDiskSpaceWhileATrialNeedsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, progress, done := dataAgent(t), awaitedCopy(), make(chan error, 1)
		a.cfg.LowDisk = func() string { return "the disk is full" }
		go func() { done <- a.cache.evictOrWaitForSpace(t.Context(), a, "next", 100, false, progress) }()
		synctest.Wait()
		if !strings.Contains(progress.text(), "waiting, because the disk is full") {
			t.Errorf("the progress is %q", progress.text())
		}
		progress.waiters.Add(-1)
		if err := <-done; !errors.Is(err, errUnwanted) {
			t.Errorf("got %v, want the copy to stop", err)
		}
	})
}

// fixedLocator says that one worker has every chunk.
type fixedLocator string

func (l fixedLocator) LocateData(context.Context, sweeps.WorkerID, string, string, []string) (string, bool, error) {
	return string(l), false, nil
}

func TestChunkComesFromTheCoordinatorIfAPeerFails(t *testing.T) {
	for _, state := range []string{"has it", "lacks it", "sends garbage"} {
		t.Run(state, func(t *testing.T) {
			d, peer, p := newDataset(t, "a.png", "pixels"), dataAgent(t).peers, dataAgent(t).peers
			piece := d.manifest.Pieces[0]
			if state == "has it" {
				peer.ownChunks[piece.Digest] = localChunk{manifest: d.manifest, tree: d.root}
			}
			var requests atomic.Int64
			server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if requests.Add(1); state == "sends garbage" {
					_, _ = io.WriteString(w, "PIXELS")
					return
				}
				peer.serveChunk(w, r)
			}))
			defer server.Close()
			p.client.Transport, p.tls, p.host = server.Client().Transport, server.TLS, "127.0.0.1"
			p.transfer, p.locator = d, fixedLocator(server.Listener.Addr().String())
			for range 3 {
				if got, byPeer, err := p.getChunk(t.Context(), piece); err != nil || string(got) != "pixels" || byPeer != (state == "has it") {
					t.Errorf("got %q, from the peer: %v, %v", got, byPeer, err)
				}
			}
			if gaveUp := requests.Load() == 2; gaveUp == (state == "has it") {
				t.Errorf("the peer got %d of 3 requests", requests.Load())
			}
		})
	}
}

func TestEvictionLeavesOnlyWhatTrialsWroteInAClone(t *testing.T) {
	d, a := newDataset(t, "a.png", "pixels"), dataAgent(t)
	dir := d.copyTo(t, a, t.TempDir())
	clone := filepath.Join(a.cache.dir, clonePrefix(dir)+"s", "tree")
	if err := d.manifest.Clone(t.Context(), filepath.Join(dir, "tree"), clone); err != nil {
		t.Fatal(err)
	}
	putFile(t, filepath.Join(clone, "cache"), "features")
	if err := a.cache.removeUnlessUsed(dir); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(clone); len(left) != 1 || left[0].Name() != "cache" {
		t.Errorf("the clone has %v (%v), want only the added file", left, err)
	}
}

func TestTrialsBypassTheLinkThatACopyMayReplace(t *testing.T) {
	usersDir, link := t.TempDir(), filepath.Join(t.TempDir(), "tree")
	if err := fileio.Symlink(usersDir, link); err != nil {
		t.Skip(err)
	}
	for _, file := range []string{"", "labels.csv"} {
		got, err := dataAgent(t).cache.cloneData(&attempt{task: &sweeps.Task{}}, filepath.Join(link, file), file)
		if want := filepath.Join(usersDir, file); err != nil || got != want {
			t.Errorf("the trial reads %s (%v), want %s", got, err, want)
		}
	}
}
