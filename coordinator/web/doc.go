// Package web serves the dashboard: pages for users, and JSON for programs, over HTTP. It is thin: it decodes a request,
// calls the coordinator as the command line does, and encodes the answer. openapi.json describes the API, and a test
// checks the answers against it.
//
// The sources of the pages are in web/; static/ has the bundle that is served.
//
// Anybody who can reach the port may submit programs. So a request must name this machine as its host, and must not
// come from the page of another site, on loopback, too. Otherwise any web page that a user opens could submit programs.
// On an address that other machines can reach, only members of the coordinator are answered. The same holds for the host of a
// reverse proxy.
//
// # Data in the browser
//
// The dashboard keeps the trials of an open sweep as numeric columns and filters them in the browser, so brushing needs no
// request. The browser evaluates simple filter expressions itself, and leaves the others to the coordinator. Tabs that show the same
// sweep share one watch. A tab detects a missed update from the [revision], and loads the columns again. Plots with thousands of lines
// are drawn by counting the lines that cross each pixel, so no trial is left out.
package web
