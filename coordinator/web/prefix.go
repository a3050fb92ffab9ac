package web

import (
	"bytes"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
)

// A reverse proxy, as in JupyterHub or Open OnDemand, may show the dashboard under a URL prefix. The page names its files by relative
// addresses, and its script takes the prefix from its own address. So only a proxy that passes the prefix on needs [StripPublicPrefix].

// StripPublicPrefix removes the path of the dashboard's public address from the requests that have it. public may be nil.
func StripPublicPrefix(public *url.URL, next http.Handler) http.Handler {
	prefix := publicPathPrefix(public)
	if prefix == "" {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == prefix: // relative addresses need the slash
			http.Redirect(w, r, prefix+"/", http.StatusTemporaryRedirect)
		case strings.HasPrefix(r.URL.Path, prefix+"/"):
			r = r.Clone(r.Context())
			r.URL.Path, r.URL.RawPath = r.URL.Path[len(prefix):], ""
			next.ServeHTTP(w, r)
		default:
			next.ServeHTTP(w, r)
		}
	})
}

func publicPathPrefix(public *url.URL) string {
	if public == nil {
		return ""
	}
	return strings.TrimSuffix(public.Path, "/")
}

// AtRootHeader is a request header that asks for a page that names its files by absolute paths. A proxy that changes the path sets it: see [RequireKey].
const AtRootHeader = "Swath-At-Root"

// staticFileHandler serves the files of the dashboard. Addresses such as /sweep/NAME have no file: they get index.html, whose
// script reads the address.
func staticFileHandler(files fs.FS) http.Handler {
	server := http.FileServerFS(files)
	index, err := fs.ReadFile(files, "index.html")
	if err != nil {
		panic(err) // the file is embedded
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-cache")
		if _, err := fs.Stat(files, strings.TrimPrefix(r.URL.Path, "/")); err == nil {
			server.ServeHTTP(w, r)
			return
		}
		root := "./" + strings.Repeat("../", strings.Count(strings.TrimPrefix(r.URL.EscapedPath(), "/"), "/"))
		if r.Header.Get(AtRootHeader) != "" {
			root = "/"
		}
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		_, _ = w.Write(bytes.ReplaceAll(index, []byte(`="./`), []byte(`="`+root))) // the reader may have gone
	})
}
