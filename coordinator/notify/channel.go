package notify

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"time"

	"swath/internal/retry"
)

// Message is one notification.
type Message struct {
	Event string // ended, paused, waiting, failed, better, backup or test
	Sweep string // the sweep's name; empty if it is about the coordinator
	State string // of the sweep
	By    string // who submitted the sweep; empty if it is not known
	Text  string // human-readable, multi-line
}

// Channel delivers messages: a URL or a shell command.
type Channel struct {
	service string // the service behind the URL; empty for a command
	target  string
}

// The services whose messages have a form of their own. Slack's form is also that of Mattermost, Rocket.Chat and others.
const (
	slack   = "slack"
	discord = "discord"
	teams   = "teams"
	ntfy    = "ntfy"
)

// ParseChannel parses a channel's target: a webhook URL or a shell command. The service is detected from the host. For a
// self-hosted server, the service prefixes the URL, as in `ntfy+https://news.lab/sweeps`.
func ParseChannel(target string) (Channel, error) {
	target = strings.TrimSpace(target)
	if target == "" {
		return Channel{}, errors.New("expected a webhook URL or a shell command")
	}
	scheme, rest, isURL := strings.Cut(target, "://")
	service, urlScheme, hasServicePrefix := strings.Cut(scheme, "+")
	if !hasServicePrefix {
		service, urlScheme = "", scheme
	}
	if !isURL || (urlScheme != "https" && urlScheme != "http") {
		return Channel{target: target}, nil
	}
	u, err := url.Parse(urlScheme + "://" + rest)
	if err != nil || u.Host == "" {
		return Channel{}, errors.New("the URL is malformed") // without its text: it may be a secret
	}
	switch service {
	case "":
		service = detectService(u.Hostname())
	case slack, discord, teams, ntfy: // as the prefix says
	default:
		return Channel{}, fmt.Errorf("unknown service %q before the URL: expected %s, %s, %s or %s", service, slack, discord, teams, ntfy)
	}
	return Channel{service: service, target: u.String()}, nil
}

func detectService(host string) string {
	switch {
	case strings.HasSuffix(host, "discord.com"), strings.HasSuffix(host, "discordapp.com"):
		return discord
	case strings.HasSuffix(host, ".office.com"), strings.HasSuffix(host, ".logic.azure.com"), strings.HasSuffix(host, ".powerplatform.com"):
		return teams
	case host == "ntfy.sh", strings.HasPrefix(host, "ntfy."):
		return ntfy
	}
	return slack
}

// The longest time that a webhook and a command may take.
const (
	webhookTimeout = 15 * time.Second
	commandTimeout = time.Minute
)

// webhookClient follows only redirects that keep the message. After most of them a client has to ask for a page instead, which answers 200.
var webhookClient = &http.Client{CheckRedirect: func(r *http.Request, via []*http.Request) error {
	if r.Method != http.MethodPost {
		return fmt.Errorf("it redirects to %s://%s, where the message would be lost\nhint: use that scheme and host in the URL", r.URL.Scheme, r.URL.Host)
	}
	if len(via) >= 10 {
		return errors.New("too many redirects")
	}
	return nil
}}

// Send delivers a message once. It returns a *retry.Error if another attempt may succeed.
func (c Channel) Send(ctx context.Context, m Message) error {
	if c.service == "" {
		return c.runCommand(ctx, m)
	}
	ctx, cancel := context.WithTimeout(ctx, webhookTimeout)
	defer cancel()
	mediaType, body := c.webhookBody(m)
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, c.target, bytes.NewReader(body))
	if err != nil {
		return errors.New("the URL is malformed")
	}
	r.Header.Set("Content-Type", mediaType)
	response, err := webhookClient.Do(r)
	if err != nil {
		var urlErr *url.Error
		if errors.As(err, &urlErr) {
			err = urlErr.Err // the URL may be a secret
		}
		return &retry.Error{Err: fmt.Errorf("cannot reach the webhook: %w", err)}
	}
	defer func() { _ = response.Body.Close() }() // it was read as far as needed
	if response.StatusCode/100 == 2 {
		return nil
	}
	reply, _ := io.ReadAll(io.LimitReader(response.Body, 300)) // the status counts, too
	err = errors.New(strings.TrimSuffix("the webhook returned "+response.Status+": "+strings.TrimSpace(string(reply)), ": "))
	if response.StatusCode == http.StatusNotFound { // services block clients that keep calling a deleted webhook
		return err
	}
	return &retry.Error{Err: err, RetryAfter: response.Header.Get("Retry-After")}
}

// webhookBody returns the message in the service's form, and the form's media type. The text is plain text in every service: a
// sweep's name calls nobody, and no part of it is a link.
func (c Channel) webhookBody(m Message) (mediaType string, body []byte) {
	const asJSON = "application/json"
	var payload any
	switch c.service {
	case ntfy:
		return "text/plain; charset=utf-8", []byte(m.Text)
	case discord:
		const maxLength = 1900 // characters
		text := []rune(m.Text)
		payload = map[string]any{
			"content":          "```\n" + strings.ReplaceAll(string(text[:min(len(text), maxLength)]), "```", "'''") + "\n```",
			"allowed_mentions": map[string]any{"parse": []string{}},
		}
	case teams:
		var lines []any
		for line := range strings.Lines(m.Text) {
			run := map[string]any{"type": "TextRun", "text": strings.TrimRight(line, "\n")}
			lines = append(lines, map[string]any{"type": "RichTextBlock", "spacing": "None", "inlines": []any{run}})
		}
		payload = map[string]any{"type": "message", "attachments": []any{map[string]any{
			"contentType": "application/vnd.microsoft.card.adaptive",
			"content":     map[string]any{"type": "AdaptiveCard", "version": "1.2", "body": lines},
		}}}
	default:
		text := strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", "```", "'''").Replace(m.Text)
		payload = map[string]any{
			"text": "```\n" + text + "\n```",
			// For programs of one's own behind the URL.
			"event": m.Event, "sweep": m.Sweep, "state": m.State, "by": m.By,
		}
	}
	body, err := json.Marshal(payload)
	if err != nil {
		panic(err) // texts and lists always have a JSON form
	}
	return asJSON, body
}

// runCommand runs the channel's shell command.
//
// # Notification commands
//
// The shell command of a notification channel gets the message on its standard input, and these variables:
//
//	SWATH_NEWS_EVENT  The event: `ended`, `paused`, `waiting`, `hanging`, `failed`, `better`, `backup` or `test`.
//	SWATH_NEWS_SWEEP  The sweep's name. It is empty if the event concerns the coordinator.
//	SWATH_NEWS_STATE  The sweep's state.
//	SWATH_NEWS_BY     The user who submitted the sweep, if known.
//	SWATH_NEWS_TITLE  The first line of the message.
//	SWATH_NEWS_TEXT   The whole message.
func (c Channel) runCommand(ctx context.Context, m Message) error {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-c", c.target)
	cmd.WaitDelay = time.Second // a process in the background may hold the output open
	cmd.Stdin = strings.NewReader(m.Text + "\n")
	title, _, _ := strings.Cut(m.Text, "\n")
	cmd.Env = append(os.Environ(),
		"SWATH_NEWS_EVENT="+m.Event, "SWATH_NEWS_SWEEP="+m.Sweep, "SWATH_NEWS_STATE="+m.State, "SWATH_NEWS_BY="+m.By,
		"SWATH_NEWS_TITLE="+title, "SWATH_NEWS_TEXT="+m.Text)
	out, err := cmd.CombinedOutput()
	if err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		lines := strings.Split(strings.TrimSpace(string(out)), "\n")
		return &retry.Error{Err: fmt.Errorf("the command failed: %w: %s", err, lines[len(lines)-1])}
	}
	return nil
}
