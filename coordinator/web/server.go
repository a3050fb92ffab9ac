package web

import (
	"context"
	"embed"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"swath/coordinator"
	"swath/coordinator/access"
	"swath/coordinator/files"
	"swath/internal/panics"
	"swath/sweeps"
	"swath/sweeps/spec"
)

//go:embed static openapi.json
var static embed.FS

// Options configure a server.
type Options struct {
	// Open returns the coordinator to ask, and a function that releases it.
	Open func(context.Context) (*coordinator.Coordinator, func(), error)
	// IdleHome is nil, unless Open returns a coordinator that only reads, and the dashboard may change the home.
	IdleHome IdleHome
	// Prepare checks and completes a submission, as `swath submit` does before it sends one. Unless mayReadFiles is set,
	// neither the submission nor the messages get values from this machine's files.
	Prepare func(sub *sweeps.Submission, mayReadFiles bool, workers func() ([]sweeps.WorkerStatus, error)) (warnings spec.FileErrors, notes []string, err error)
	// TimeLeft estimates the remaining time of a sweep, as `swath status` does; 0 if it cannot. It may be nil.
	TimeLeft func(c *coordinator.Coordinator, st *sweeps.SweepStatus, now time.Time) time.Duration
	// BackUp copies the files that the trials of an admin's submission may replace, and returns notes. undo deletes the copies. It may be nil.
	BackUp  func(ctx context.Context, home string, sub *sweeps.Submission, isActive func(sweeps.SweepID) bool) (notes []string, undo func() error, err error)
	Home    string // the directory of the records, for display
	WorkDir string // the directory of programs, unless a submission names another
	Version string
	Hosts   []string // names of this machine that a request may use, beside its addresses and localhost
	// Public is the address at which browsers reach the dashboard through a reverse proxy; nil for none. Requests for its host need a key.
	Public *url.URL
	// Access decides who may send which requests. Nil answers everybody: then only this machine may be able to reach
	// the server.
	Access *access.Authority
	// OwnAccount answers programs of this process's account, and root's, without a key. Others need to be members.
	OwnAccount bool
	Log        *slog.Logger
}

// Server answers browsers and programs.
type Server struct {
	opt        Options
	handler    http.Handler
	cookieName string
	datasets   datasetCache
	feeds      feeds
	throttle   throttle
	shutdown   shutdownState
}

// route is a call of the API.
type route struct {
	pattern string
	role    sweeps.Role // the lowest role that may send the request; the coordinator decides whose sweeps it may change
	handler handler
}

func (s *Server) routes() []route {
	const viewer, researcher, admin = sweeps.RoleViewer, sweeps.RoleResearcher, sweeps.RoleAdmin
	return []route{
		{"GET /api/alive", viewer, s.serveStatus},
		{"GET /api/home", viewer, s.serveHomePage},
		{"GET /api/sweeps", viewer, s.serveSweepList},
		{"POST /api/sweeps", researcher, s.handleSubmit},
		{planRoute, researcher, s.handlePlan},
		{"GET /api/sweeps/{sweep}", viewer, s.serveSweepDetails},
		{removeRoute, researcher, s.handleRemoveSweep},
		{"POST /api/sweeps/{sweep}/{action}", researcher, s.handleSweepAction},
		{"POST /api/sweeps/{sweep}/edit", researcher, s.handleEdit},
		{tagRoute, researcher, s.handleTag},
		{"GET /api/sweeps/{sweep}/trials", viewer, s.serveTrials},
		{"GET /api/sweeps/{sweep}/trials/{index}", viewer, s.serveTrialDetails},
		{"GET /api/sweeps/{sweep}/columns", viewer, s.serveColumns},
		{"GET /api/sweeps/{sweep}/match", viewer, s.serveMatchingIndices},
		{"GET /api/sweeps/{sweep}/curves", viewer, s.serveCurves},
		{"GET /api/sweeps/{sweep}/means", viewer, s.serveMeanCurves},
		{"GET /api/sweeps/{sweep}/answer", viewer, s.serveConclusion},
		{"GET /api/sweeps/{sweep}/changes", researcher, s.serveSweepDifferences},
		{"GET /api/sweeps/{sweep}/comparability", viewer, s.serveComparability},
		{"GET /api/sweeps/{sweep}/best", viewer, s.serveWinners},
		{"GET /api/sweeps/{sweep}/models/{index}", viewer, s.serveModelInfo},
		{"GET /api/sweeps/{sweep}/models/{index}/archive", viewer, s.serveModelArchive},
		{"GET /api/sweeps/{sweep}/groups", viewer, s.serveSeedGroups},
		{"GET /api/sweeps/{sweep}/importance", viewer, s.serveImportance},
		{"GET /api/sweeps/{sweep}/log/{index}", viewer, s.serveLog},
		{"GET /api/sweeps/{sweep}/artifacts", viewer, s.serveArtifactList},
		{"GET /api/sweeps/{sweep}/artifacts/{index}/{name...}", viewer, s.serveArtifact},
		{"GET /api/workers", viewer, s.serveWorkers},
		{"POST /api/workers/{worker}/{action}", admin, s.handleDrainOrAdmit},
		{"GET /api/events", viewer, s.serveEvents},
		{"DELETE /api/login", viewer, s.handleLogout},
		{"GET /metrics", anyAccount, s.servePrometheusMetrics},
	}
}

// New returns a server.
func New(opt Options) *Server {
	if opt.Log == nil {
		opt.Log = slog.New(slog.DiscardHandler)
	}
	s := &Server{opt: opt, shutdown: shutdownState{signal: make(chan struct{})}}
	mux := http.NewServeMux()
	for _, route := range s.routes() {
		mux.Handle(route.pattern, s.requireRole(route.role, s.withCoordinator(route.handler)))
	}
	mux.HandleFunc("POST /api/login", s.handleLogin)
	if opt.Access != nil {
		s.cookieName = "swath-" + opt.Access.Fingerprint()[:8] // several dashboards on one host get each other's cookies, so each needs its own name
		if !opt.OwnAccount {
			s.cookieName = "__Host-" + s.cookieName // browsers take this prefix only over an encrypted connection
		}
		mux.HandleFunc("GET /authority.crt", func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/x-x509-ca-cert")
			_, _ = w.Write(opt.Access.Certificate()) // the reader may have gone
		})
	}
	mux.HandleFunc("GET /openapi.json", func(w http.ResponseWriter, r *http.Request) { http.ServeFileFS(w, r, static, "openapi.json") })
	mux.HandleFunc("/api/", func(w http.ResponseWriter, r *http.Request) {
		writeError(w, http.StatusNotFound, "no such call: "+r.Method+" "+r.URL.Path+"; /openapi.json describes the API")
	})
	files, err := fs.Sub(static, "static")
	if err != nil {
		panic(err) // the directory is embedded
	}
	mux.Handle("/", staticFileHandler(files))
	s.handler = s.rejectUnknownHosts(rejectCrossSiteWrites(mux))
	return s
}

// rejectCrossSiteWrites refuses changes that pages of other sites send. Browsers name the site in Sec-Fetch-Site, but leave that out if they reach
// a proxy without encryption; and the proxy replaces the Host. Then JSON shows that the page is ours: before a browser sends the JSON
// of another site's page, it asks this server, which never agrees.
func rejectCrossSiteWrites(next http.Handler) http.Handler {
	protected := http.NewCrossOriginProtection().Handler(next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Sec-Fetch-Site") == "" && r.Header.Get("Content-Type") == "application/json" {
			next.ServeHTTP(w, r)
			return
		}
		protected.ServeHTTP(w, r)
	})
}

// ServeHTTP answers a request.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	defer panics.Fatal()
	s.handler.ServeHTTP(w, r)
}

// contentSecurityPolicy is the content security policy: only scripts of this server run, so texts of users cannot.
const contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data: blob:; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// rejectUnknownHosts refuses requests that name an unknown host. Otherwise the page of another site could reach this port by DNS
// rebinding: the site's name server returns the address of this machine.
func (s *Server) rejectUnknownHosts(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", contentSecurityPolicy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		if !s.acceptsHost(r.Host) {
			writeError(w, http.StatusMisdirectedRequest, "this server is not "+r.Host+": open its page by the address that swath printed; hint: behind a reverse proxy, pass its address to --http-url")
			return
		}
		next.ServeHTTP(w, r)
	})
}

// acceptsHost reports whether a request with this Host header is answered.
func (s *Server) acceptsHost(host string) bool {
	onlyMembers := s.opt.Access != nil && !s.opt.OwnAccount // they have a cookie, which the page of another site does not get
	return onlyMembers || s.isThisMachine(host) || s.isPublicHost(host)
}

// isThisMachine reports whether a Host header names this machine.
func (s *Server) isThisMachine(host string) bool {
	name := hostName(host)
	return net.ParseIP(name) != nil || name == "localhost" || strings.HasSuffix(name, ".localhost") || slices.Contains(s.opt.Hosts, name)
}

// isPublicHost reports whether a Host header names the reverse proxy.
func (s *Server) isPublicHost(host string) bool {
	return s.opt.Public != nil && hostName(host) == hostName(s.opt.Public.Host)
}

func hostName(host string) string {
	name, _, err := net.SplitHostPort(host)
	if err != nil {
		name = host
	}
	return strings.ToLower(strings.Trim(name, "[]"))
}

// handler answers a request with the coordinator's help.
type handler func(w http.ResponseWriter, r *http.Request, c *coordinator.Coordinator) error

// maxBody bounds the body of a request: a sweep file and the options beside it.
const maxBody = 8 << 20

func (s *Server) withCoordinator(h handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Body = http.MaxBytesReader(w, r.Body, maxBody)
		w.Header().Set("Cache-Control", "no-store")
		w = &meteredResponse{ResponseWriter: w, stopwatch: startStopwatch(), recordCost: s.throttle.addCooldownFor}
		c, release, err := s.openCoordinator(r)
		if err == nil {
			defer func() { release(err == nil) }()
			defer panics.Fatal() // release may wait for the coordinator
			handle := func() error {
				w = withSecretsToHide(w, r, c)
				return h(w, r, c)
			}
			if isReadOnly(r) {
				err = panics.Query(s.opt.Log, r.Pattern, handle)
			} else {
				err = handle()
			}
		}
		if err != nil && r.Context().Err() == nil {
			writeError(w, httpStatusOf(err), messageWithoutClass(err))
		}
	})
}

// isReadOnly reports whether a request changes no state.
func isReadOnly(r *http.Request) bool {
	return r.Method == http.MethodGet || r.Method == http.MethodHead || r.Pattern == planRoute
}

// planRoute checks a sweep file. It is a POST only because the file is its body.
const planRoute = "POST /api/plan"

// errorStatusCodes are the status codes of the classes of errors.
var errorStatusCodes = []struct {
	err  error
	code int
}{
	{sweeps.ErrNotFound, http.StatusNotFound},
	{sweeps.ErrInvalid, http.StatusBadRequest},
	{sweeps.ErrExists, http.StatusConflict},
	{sweeps.ErrConflict, http.StatusConflict},
	{sweeps.ErrUnavailable, http.StatusServiceUnavailable},
	{sweeps.ErrStorage, http.StatusInsufficientStorage},
	{sweeps.ErrUnauthenticated, http.StatusUnauthorized},
	{sweeps.ErrForbidden, http.StatusForbidden},
}

func httpStatusOf(err error) int {
	if errors.Is(err, files.ErrUnreachable) { // a storage error, but no disk is full
		return http.StatusServiceUnavailable
	}
	for _, c := range errorStatusCodes {
		if errors.Is(err, c.err) {
			return c.code
		}
	}
	return http.StatusInternalServerError
}

// messageWithoutClass is an error's message without the name of its class.
func messageWithoutClass(err error) string {
	text := err.Error()
	for _, c := range errorStatusCodes {
		text = strings.TrimPrefix(text, c.err.Error()+": ")
	}
	return text
}

// errorResponse is the answer to a request that failed.
type errorResponse struct {
	Error string `json:"error"`
}

func writeError(w http.ResponseWriter, code int, message string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(errorResponse{secretsToHide(w).Hide(message)}) // if it fails, the reader has gone
}

// writeJSON sends a value as JSON.
func writeJSON(w http.ResponseWriter, v any) error {
	b, err := marshalWithout(v, secretsToHide(w))
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write(append(b, '\n')) // the reader may have gone
	return nil
}

// HTTPServer returns a server for a listener.
func (s *Server) HTTPServer() *http.Server {
	return &http.Server{
		Handler: s, ReadHeaderTimeout: 10 * time.Second, ErrorLog: slog.NewLogLogger(s.opt.Log.Handler(), slog.LevelDebug),
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			return context.WithValue(ctx, accountKey{}, sync.OnceValue(func() access.Account { return access.PeerAccount(c) }))
		},
	}
}

// Hostname is this machine's name, for Options.Hosts.
func Hostname() []string {
	name, err := os.Hostname()
	if err != nil {
		return nil
	}
	return []string{strings.ToLower(name)}
}
