package worker

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"sync"
	"time"

	"swath/internal/chunk"
	"swath/internal/panics"
	"swath/internal/retry"
	"swath/sweeps"
	"swath/worker/upload"
)

// Locator says where a worker gets pieces of data from; *wire.Client is one. See its method.
type Locator interface {
	LocateData(ctx context.Context, worker sweeps.WorkerID, digest, address string, have []string) (from string, later bool, err error)
}

// peers gets pieces of data from other workers, and gives them the pieces that this worker has. Both sides show the certificates
// with which they joined the coordinator. A piece is named by its digest, and checked by whoever gets it. If another worker cannot be
// reached, the piece comes from the coordinator.
type peers struct {
	worker   sweeps.WorkerID
	host     string // by which other machines reach this one
	tls      *tls.Config
	locator  Locator
	transfer upload.Transfer
	log      *slog.Logger

	client http.Client

	mu               sync.Mutex
	address          string      // where this worker serves; empty before the first piece, and if it cannot
	server           http.Server // runs if there is an address
	triedServing     bool        // the server is started at most once, and not after close
	ownChunks        map[string]localChunk
	unreportedChunks []string       // pieces that the coordinator does not know of
	failures         map[string]int // how often a worker in a row did not give a piece, by address
}

const (
	// peerTimeout is how long another worker may send nothing.
	peerTimeout = 20 * time.Second
	// locateInterval is the time between two requests for a piece that another worker is getting.
	locateInterval = 200 * time.Millisecond
)

func newPeers(cfg Config, worker sweeps.WorkerID) *peers {
	p := &peers{
		worker: worker, host: cfg.Address, tls: cfg.PeerTLS, locator: cfg.Locator, transfer: cfg.Transfer, log: cfg.Log,
		ownChunks: map[string]localChunk{}, failures: map[string]int{},
	}
	p.client.Transport = &http.Transport{
		TLSClientConfig: p.tls, DialContext: (&net.Dialer{Timeout: 3 * time.Second}).DialContext, TLSHandshakeTimeout: 5 * time.Second,
		ResponseHeaderTimeout: peerTimeout, IdleConnTimeout: time.Minute, MaxIdleConnsPerHost: 4,
	}
	return p
}

// isDisabled reports whether there are no other workers to speak to.
func (p *peers) isDisabled() bool { return p.tls == nil || p.locator == nil || p.host == "" }

// getChunk returns a piece, from wherever the coordinator says. byWorker says that another worker gave it.
func (p *peers) getChunk(ctx context.Context, piece chunk.Piece) (data []byte, byWorker bool, err error) {
	for !p.isDisabled() {
		from, later, err := p.locateChunk(ctx, piece.Digest)
		if err != nil || (from == "" && !later) {
			break // the coordinator has the piece, or knows nothing of other workers
		}
		if later {
			if !retry.Wait(ctx, locateInterval) {
				return nil, false, ctx.Err()
			}
			continue
		}
		if !p.isReachable(from) {
			break
		}
		data, err = p.fetch(ctx, from, piece)
		p.recordFetchResult(from, err)
		if err == nil {
			return data, true, nil
		}
		if ctx.Err() != nil {
			return nil, false, ctx.Err()
		}
		p.log.Debug("cannot get a data chunk from another worker", "from", from, "err", err)
	}
	data, err = upload.FetchChunk(ctx, p.transfer, piece.Digest, piece.Size)
	return data, false, err
}

// locateChunk asks the coordinator where a piece is, and reports the new pieces.
func (p *peers) locateChunk(ctx context.Context, digest string) (from string, later bool, err error) {
	p.mu.Lock()
	address, unreported := p.address, p.unreportedChunks
	p.unreportedChunks = nil
	p.mu.Unlock()
	from, later, err = p.locator.LocateData(ctx, p.worker, digest, address, unreported)
	if err != nil {
		p.mu.Lock()
		p.unreportedChunks = append(p.unreportedChunks, unreported...)
		p.mu.Unlock()
	}
	return from, later, err
}

func (p *peers) isReachable(address string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.failures[address] < 2
}

func (p *peers) recordFetchResult(address string, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.failures[address]++
	if err == nil {
		delete(p.failures, address)
	}
}

// fetch gets a piece from another worker.
func (p *peers) fetch(ctx context.Context, from string, piece chunk.Piece) ([]byte, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+from+"/"+piece.Digest, nil)
	if err != nil {
		return nil, err
	}
	answer, err := p.client.Do(request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = answer.Body.Close() }() // it was read, or is of no use
	if answer.StatusCode != http.StatusOK {
		return nil, errors.New(answer.Status)
	}
	timeout := time.AfterFunc(peerTimeout, cancel)
	defer timeout.Stop()
	data := make([]byte, piece.Size)
	for n := 0; n < len(data); {
		more, err := answer.Body.Read(data[n:])
		n += more
		if err != nil && n < len(data) {
			return nil, err
		}
		timeout.Reset(peerTimeout)
	}
	if chunk.Digest(data) != piece.Digest {
		return nil, errors.New("the chunk is corrupt")
	}
	return data, nil
}

// offerChunks says that this worker has pieces, and can give them to others.
func (p *peers) offerChunks(m *chunk.Manifest, tree string, numbers ...int) {
	if p.isDisabled() {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.triedServing {
		p.triedServing = true
		p.serve()
	}
	if p.address == "" {
		return
	}
	for _, i := range numbers {
		digest := m.Pieces[i].Digest
		if _, known := p.ownChunks[digest]; !known {
			p.unreportedChunks = append(p.unreportedChunks, digest)
		}
		p.ownChunks[digest] = localChunk{m, tree, i}
	}
}

// offerCopy is offerChunks for a complete copy. The coordinator hears of it at once.
func (p *peers) offerCopy(ctx context.Context, dir string) {
	if p.isDisabled() {
		return
	}
	m, err := readManifest(filepath.Join(dir, "manifest"))
	if err != nil {
		return // it was just there: the next trial says it
	}
	all := make([]int, len(m.Pieces))
	for i := range all {
		all[i] = i
	}
	p.offerChunks(m, filepath.Join(dir, "tree"), all...)
	if _, _, err := p.locateChunk(ctx, ""); err != nil {
		p.log.Debug("cannot tell the coordinator which data this worker has", "err", err)
	}
}

// serve lets other workers get pieces from here. The caller holds mu.
func (p *peers) serve() {
	listener, err := net.Listen("tcp", net.JoinHostPort(p.host, "0"))
	if err != nil {
		p.log.Info("not serving data to other workers, because this worker cannot listen on its address", "err", err)
		return
	}
	p.address = listener.Addr().String()
	p.log.Info("serving data to other workers", "at", p.address)
	p.server = http.Server{Handler: http.HandlerFunc(p.serveChunk), ReadHeaderTimeout: peerTimeout, IdleTimeout: 2 * time.Minute, ErrorLog: slog.NewLogLogger(p.log.Handler(), slog.LevelDebug)}
	go func() {
		if err := p.server.Serve(tls.NewListener(listener, p.tls)); !errors.Is(err, http.ErrServerClosed) {
			p.log.Warn("no longer serving data to other workers", "err", err)
		}
	}()
}

// serveChunk answers another worker.
func (p *peers) serveChunk(w http.ResponseWriter, r *http.Request) {
	defer panics.Fatal()
	p.mu.Lock()
	n, has := p.ownChunks[filepath.Base(r.URL.Path)]
	p.mu.Unlock()
	if !has {
		http.Error(w, "no such chunk", http.StatusNotFound)
		return
	}
	data, err := n.manifest.ReadPiece(n.tree, n.piece, nil)
	if err != nil {
		http.Error(w, "the chunk is gone", http.StatusNotFound)
		return
	}
	w.Header().Set("Content-Length", fmt.Sprint(len(data)))
	_, _ = w.Write(data) // whoever asked gets the rest elsewhere
}

// close ends the server.
func (p *peers) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.triedServing = true
	if p.address != "" {
		_ = p.server.Close() // others get the pieces elsewhere
	}
	p.client.CloseIdleConnections()
}
