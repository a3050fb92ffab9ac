package notify

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestServicesAreKnownByTheirHost(t *testing.T) {
	for target, want := range map[string]string{
		"https://hooks.slack.com/services/T0/B0/x":              slack,
		"https://chat.lab.org/hooks/x":                          slack,
		"https://discord.com/api/webhooks/1/x":                  discord,
		"https://prod-1.westeurope.logic.azure.com/workflows/x": teams,
		"https://ntfy.sh/my-topic":                              ntfy,
		"ntfy+http://news.lab:8080/sweeps":                      ntfy,
		`mail -s "$SWATH_NEWS_TITLE" anna@lab`:                  "",
		"curl -d @- https://example.org/x":                      "",
	} {
		c, err := ParseChannel(target)
		if err != nil || c.service != want {
			t.Errorf("%s is %q (%v), want %q", target, c.service, err, want)
		}
	}
	for _, target := range []string{"", "slak+https://a.b/secret", "https:///secret"} {
		if _, err := ParseChannel(target); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: error %v", target, err)
		}
	}
}

// TestTextsStayText: a sweep's name calls nobody, and makes no link.
func TestTextsStayText(t *testing.T) {
	m := Message{Event: "ended", Sweep: "a", Text: "sweep <!channel> @everyone ```x``` & *b*\nbest: 1"}
	for kind, want := range map[string]string{
		slack:   `"text":"` + "```\\nsweep \\u0026lt;!channel\\u0026gt; @everyone '''x''' \\u0026amp; *b*\\nbest: 1\\n```",
		discord: `"allowed_mentions":{"parse":[]},"content":"` + "```\\nsweep \\u003c!channel\\u003e @everyone '''x''' \\u0026 *b*\\nbest: 1\\n```",
		teams:   `{"text":"sweep \u003c!channel\u003e @everyone ` + "```x```" + ` \u0026 *b*","type":"TextRun"}`,
		ntfy:    m.Text,
	} {
		if _, body := (Channel{service: kind, target: "x"}).webhookBody(m); !strings.Contains(string(body), want) {
			t.Errorf("%s gets\n%s\nwant\n%s", kind, body, want)
		}
	}
}

func TestFailuresAreTold(t *testing.T) {
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Error(w, "no such hook", http.StatusNotFound)
	}))
	defer hook.Close()
	gone := httptest.NewServer(http.NotFoundHandler())
	gone.Close()
	page := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})) // as a chat's page, it answers 200
	defer page.Close()
	proxy := httptest.NewServer(http.RedirectHandler(page.URL+"/secret", http.StatusMovedPermanently))
	defer proxy.Close()
	for target, want := range map[string]string{
		proxy.URL + "/secret":      "it redirects to " + page.URL + ", where the message would be lost",
		hook.URL + "/secret":       "the webhook returned 404 Not Found: no such hook",
		gone.URL + "/secret":       "cannot reach the webhook: ",
		"echo no mail >&2; exit 3": "the command failed: exit status 3: no mail",
	} {
		c, err := ParseChannel(target)
		if err != nil {
			t.Fatal(err)
		}
		err = c.Send(context.Background(), Message{Text: "x"})
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v, want %s", target, err, want)
		}
	}
}
