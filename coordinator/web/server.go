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
)

//go:embed static openapi.json
var static embed.FS

// Options configure a server.
type Options struct {
	// Open returns the coordinator to ask, and a function that releases it.
	Open func(context.Context) (*coordinator.Coordinator, func(), error)
	// Idle is nil, unless Open returns a coordinator that only reads, and the dashboard may change the home.
	Idle Idle
	// Prepare checks and completes a submission, as `swath submit` does before it sends one. It returns notes for the
	// submitter.
	Prepare func(*sweeps.Submission) (notes []string, err error)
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
	opt     Options
	handler http.Handler
	cookie  string // its name
	data    datasets
	feeds   feeds
	budget  budget
	end     farewell
}

// New returns a server.
func New(opt Options) *Server {
	if opt.Log == nil {
		opt.Log = slog.New(slog.DiscardHandler)
	}
	s := &Server{opt: opt, end: farewell{begun: make(chan struct{})}}
	mux := http.NewServeMux()
	const viewer, user, admin = sweeps.RoleViewer, sweeps.RoleUser, sweeps.RoleAdmin
	for _, x := range []struct {
		pattern string
		role    sweeps.Role // the lowest role that may send the request
		handler handler
	}{
		{"GET /api/alive", viewer, s.alive},
		{"GET /api/home", viewer, s.home},
		{"GET /api/sweeps", viewer, s.sweeps},
		{"POST /api/sweeps", user, s.submit},
		{planRoute, user, s.plan},
		{"GET /api/sweeps/{sweep}", viewer, s.sweep},
		{removeRoute, user, s.remove},
		{"POST /api/sweeps/{sweep}/{action}", user, s.act},
		{"POST /api/sweeps/{sweep}/edit", user, s.edit},
		{tagRoute, user, s.tag},
		{"GET /api/sweeps/{sweep}/trials", viewer, s.trials},
		{"GET /api/sweeps/{sweep}/trials/{index}", viewer, s.trial},
		{"GET /api/sweeps/{sweep}/columns", viewer, s.columns},
		{"GET /api/sweeps/{sweep}/match", viewer, s.match},
		{"GET /api/sweeps/{sweep}/curves", viewer, s.curves},
		{"GET /api/sweeps/{sweep}/means", viewer, s.means},
		{"GET /api/sweeps/{sweep}/answer", viewer, s.answer},
		{"GET /api/sweeps/{sweep}/changes", user, s.changes},
		{"GET /api/sweeps/{sweep}/best", viewer, s.best},
		{"GET /api/sweeps/{sweep}/models/{index}", viewer, s.model},
		{"GET /api/sweeps/{sweep}/models/{index}/archive", viewer, s.modelArchive},
		{"GET /api/sweeps/{sweep}/groups", viewer, s.groups},
		{"GET /api/sweeps/{sweep}/importance", viewer, s.importance},
		{"GET /api/sweeps/{sweep}/log/{index}", viewer, s.log},
		{"GET /api/sweeps/{sweep}/artifacts", viewer, s.artifacts},
		{"GET /api/sweeps/{sweep}/artifacts/{index}/{name...}", viewer, s.artifact},
		{"GET /api/workers", viewer, s.workers},
		{"POST /api/workers/{worker}/{action}", admin, s.admit},
		{"GET /api/events", viewer, s.events},
		{"DELETE /api/login", viewer, s.logout},
		{"GET /metrics", anyAccount, s.metrics},
	} {
		mux.Handle(x.pattern, s.members(x.role, s.with(x.handler)))
	}
	mux.HandleFunc("POST /api/login", s.login)
	if opt.Access != nil {
		s.cookie = "swath-" + opt.Access.Fingerprint()[:8] // several dashboards on one host get each other's cookies, so each needs its own name
		if !opt.OwnAccount {
			s.cookie = "__Host-" + s.cookie // browsers take this prefix only over an encrypted connection
		}
		mux.HandleFunc("GET /authority.crt", func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/x-x509-ca-cert")
			_, _ = w.Write(opt.Access.Certificate()) // the reader may have gone
		})
	}
	mux.HandleFunc("GET /openapi.json", func(w http.ResponseWriter, r *http.Request) { http.ServeFileFS(w, r, static, "openapi.json") })
	mux.HandleFunc("/api/", func(w http.ResponseWriter, r *http.Request) {
		fail(w, http.StatusNotFound, "no such call: "+r.Method+" "+r.URL.Path+"; /openapi.json describes the API")
	})
	files, err := fs.Sub(static, "static")
	if err != nil {
		panic(err) // the directory is embedded
	}
	mux.Handle("/", pages(files))
	s.handler = s.guard(ownPages(mux))
	return s
}

// ownPages refuses changes that pages of other sites send. Browsers name the site in Sec-Fetch-Site, but leave that out if they reach
// a proxy without encryption; and the proxy replaces the Host. Then JSON shows that the page is ours: before a browser sends the JSON
// of another site's page, it asks this server, which never agrees.
func ownPages(next http.Handler) http.Handler {
	others := http.NewCrossOriginProtection().Handler(next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Sec-Fetch-Site") == "" && r.Header.Get("Content-Type") == "application/json" {
			next.ServeHTTP(w, r)
			return
		}
		others.ServeHTTP(w, r)
	})
}

// ServeHTTP answers a request.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	defer panics.Fatal()
	s.handler.ServeHTTP(w, r)
}

// policy is the content security policy: only scripts of this server run, so texts of users cannot.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data: blob:; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// guard refuses requests that name an unknown host. Otherwise the page of another site could reach this port by DNS
// rebinding: the site's name server returns the address of this machine.
func (s *Server) guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		if !s.acceptsHost(r.Host) {
			fail(w, http.StatusMisdirectedRequest, "this server is not "+r.Host+": open its page by the address that swath printed; hint: behind a reverse proxy, pass its address to --http-url")
			return
		}
		next.ServeHTTP(w, r)
	})
}

// acceptsHost reports whether a request with this Host header is answered.
func (s *Server) acceptsHost(host string) bool {
	onlyMembers := s.opt.Access != nil && !s.opt.OwnAccount // they have a cookie, which the page of another site does not get
	return onlyMembers || s.knownHost(host) || s.publicHost(host)
}

// knownHost reports whether a Host header names this machine.
func (s *Server) knownHost(host string) bool {
	name := hostName(host)
	return net.ParseIP(name) != nil || name == "localhost" || strings.HasSuffix(name, ".localhost") || slices.Contains(s.opt.Hosts, name)
}

// publicHost reports whether a Host header names the reverse proxy.
func (s *Server) publicHost(host string) bool {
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

func (s *Server) with(h handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Body = http.MaxBytesReader(w, r.Body, maxBody)
		w.Header().Set("Cache-Control", "no-store")
		w = &timed{ResponseWriter: w, work: begin(), pay: s.budget.spend}
		c, release, err := s.open(r)
		if err == nil {
			defer func() { release(err == nil) }()
			defer panics.Fatal() // release may wait for the coordinator
			if readOnly(r) {
				err = panics.Query(s.opt.Log, r.Pattern, func() error { return h(w, r, c) })
			} else {
				err = h(w, r, c)
			}
		}
		if err != nil && r.Context().Err() == nil {
			fail(w, statusOf(err), plain(err))
		}
	})
}

// readOnly reports whether a request changes no state.
func readOnly(r *http.Request) bool {
	return r.Method == http.MethodGet || r.Method == http.MethodHead || r.Pattern == planRoute
}

// planRoute checks a sweep file. It is a POST only because the file is its body.
const planRoute = "POST /api/plan"

// classes are the status codes of the classes of errors.
var classes = []struct {
	err  error
	code int
}{
	{sweeps.ErrNotFound, http.StatusNotFound},
	{sweeps.ErrInvalid, http.StatusBadRequest},
	{sweeps.ErrExists, http.StatusConflict},
	{sweeps.ErrConflict, http.StatusConflict},
	{sweeps.ErrUnavailable, http.StatusServiceUnavailable},
	{sweeps.ErrStorage, http.StatusInsufficientStorage},
	{sweeps.ErrUnknown, http.StatusUnauthorized},
	{sweeps.ErrForbidden, http.StatusForbidden},
}

func statusOf(err error) int {
	if errors.Is(err, files.ErrUnreachable) { // a storage error, but no disk is full
		return http.StatusServiceUnavailable
	}
	for _, c := range classes {
		if errors.Is(err, c.err) {
			return c.code
		}
	}
	return http.StatusInternalServerError
}

// plain is an error's message without the name of its class.
func plain(err error) string {
	text := err.Error()
	for _, c := range classes {
		text = strings.TrimPrefix(text, c.err.Error()+": ")
	}
	return text
}

// problem is the answer to a request that failed.
type problem struct {
	Error string `json:"error"`
}

func fail(w http.ResponseWriter, code int, message string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(problem{message}) // if it fails, the reader has gone
}

// answer sends a value as JSON.
func answer(w http.ResponseWriter, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write(append(b, '\n')) // the reader may have gone
	return nil
}

// HTTP returns a server for a listener.
func (s *Server) HTTP() *http.Server {
	return &http.Server{
		Handler: s, ReadHeaderTimeout: 10 * time.Second, ErrorLog: slog.NewLogLogger(s.opt.Log.Handler(), slog.LevelDebug),
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			return context.WithValue(ctx, accountKey{}, sync.OnceValue(func() access.Account { return access.Behind(c) }))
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
