package home

import (
	"fmt"
	"strings"
	"unicode"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// tokenPattern matches a secret and the fingerprint of the coordinator that created it.
var tokenPattern = lazyregexp.New(`^[a-z2-7]{32}\.[a-z2-7]{32}$`)

var fingerprintPattern = lazyregexp.New(`^[a-z2-7]{32}$`)

// fingerprintError marks a token whose fingerprint matches no coordinator. It has the exit code of an unreachable coordinator, like
// any other wrong fingerprint.
type fingerprintError struct{ error }

func (fingerprintError) Is(target error) bool { return target == sweeps.ErrUnavailable }

// splitAddressAndToken splits HOST:PORT/TOKEN. Users copy that text from terminals, chats and files, so it may come with the command that
// `swath token create` printed, with quotes or punctuation around it, and with spaces, line breaks or invisible characters.
func splitAddressAndToken(text string) (addr, token string, err error) {
	endsInDot := strings.HasSuffix(text, ".") // punctuation, or a token without its fingerprint
	text = strings.TrimFunc(text, func(r rune) bool { return isBlank(r) || strings.ContainsRune("\"'`“”‘’<>().,;", r) })
	for _, command := range []string{"swath login ", "swath worker --join "} {
		text = strings.TrimPrefix(text, command)
	}
	slash := max(0, strings.LastIndex(text, "/"))
	addr = strings.TrimSpace(text[:slash])
	token = strings.Join(strings.FieldsFunc(strings.TrimPrefix(text[slash:], "/"), isBlank), "")
	const hint = "hint: copy the whole HOST:PORT/TOKEN that `swath token create` prints"
	switch {
	case !isAddress(addr):
		return "", "", fmt.Errorf("%q is not an address with a token\n%s", truncateSecret(text), hint)
	case !tokenPattern().MatchString(token):
		err = fmt.Errorf("the token is incomplete or mistyped: expected two parts of 32 letters and digits, separated by a dot\n%s", hint)
		if _, fingerprint, has := strings.Cut(token, "."); (has || endsInDot) && !fingerprintPattern().MatchString(fingerprint) {
			err = fingerprintError{err}
		}
		return "", "", err
	}
	return addr, token, nil
}

// isBlank reports whether r is white space or an invisible character, such as a byte order mark.
func isBlank(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) }

// truncateSecret keeps a secret out of messages.
func truncateSecret(text string) string {
	if len(text) > 24 {
		return text[:24] + "…"
	}
	return text
}
