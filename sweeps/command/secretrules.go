package command

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"swath/internal/lazyregexp"
)

// A secret is recognized by its name or by its form. Variables often hold secrets, so a suggestive name is enough for them. Options and
// keys need an unambiguous name, because eos_token and label_key are hyperparameters.

var (
	variableNamePattern = lazyregexp.New(`(?i)passw|passphrase|secret|credential|api_?key|(token|pwd|pass|key|auth|cookie|dsn|(^|_)pat)\d*($|[_.-])`)
	// variableValuePattern matches API keys of well-known services, addresses with a password, and long random text.
	variableValuePattern = lazyregexp.New(`^(hf_|sk-|gh[a-z]_|github_pat_|glpat-|xox[a-z]-|AKIA|AIza|eyJ)[\w.-]{8,}$|://[^/\s:]*:[^/\s]+@|PRIVATE KEY|^[A-Za-z\d]{32,}$`)

	unambiguousNamePattern = lazyregexp.New(`(?i)(passw(or)?d|passphrase|client[_-]?secret|(api|access|secret|private|wandb|openai)[_-]?key|` +
		`(hf|hub|huggingface|github|wandb|api|access|auth|bearer)[_-]?token)$`)
	// tokenNamePattern matches names that are unambiguous together with a long random value.
	tokenNamePattern = lazyregexp.New(`(?i)(token|secret)$`)
	// randomPattern matches what words and identifiers rarely have: a letter after a digit, or a capital after a small letter.
	randomPattern = lazyregexp.New(`\d[A-Za-z]|[a-z][A-Z]`)

	// assignmentPattern matches NAME=VALUE in a shell command, but not a version as in keyring==25.
	assignmentPattern = lazyregexp.New(`(?:^|[\s;&("'])(([\w.+-]+)=)(` + quotedWord + `|(?:\\.|[^\s;&|()"'=]=*)+)`)
	optionPattern     = lazyregexp.New(`(?:^|\s)((--[\w.-]+)[ \t]+)(` + quotedWord + `|[^\s;&|()"'-][^\s;&|()"']*)`)
)

const (
	quotedWord = `"(?:\\.|[^"\\])*"|'[^']*'`
	// literal is a value that no shell, template or format string fills in.
	literal = `([^\s"'&;@(){}<>$\\` + "`" + `]{4,})`
)

// secretForms match secrets wherever they stand; the group is the secret. Each begins with fixed text, so it scans a large project quickly.
var secretForms = sync.OnceValue(func() (forms []*regexp.Regexp) {
	for _, form := range []string{
		// tokens of well-known services
		`(hf_[A-Za-z\d]{20,})`, `(sk-[\w-]*[A-Za-z\d]{20}[\w-]*)`, `(gh[pousr]_\w{20,})`, `(github_pat_\w{20,})`, `(glpat-[\w-]{20,})`,
		`(xox[a-z]-[\w-]{10,})`, `(AKIA[A-Z\d]{16})`, `(AIza[\w-]{35})`, `(wandb_v1_\w{20,})`, `(eyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]+)`,
		`PRIVATE KEY-----\s*([\s\w+/=\\]{31,}[\w+/=])`, `Bearer ([\w.+/=-]{20,})`,
		// credentials in a URL
		`://[^/\s:@]*:([^\s"'/{}<>$]+)@`, `://(\w{20,})@`, `\?` + queryKey + literal, `&` + queryKey + literal,
		// connection strings
		`; ?(?i:password|pwd|accountkey|sharedaccesskey)=` + literal,
		// webhooks
		`hooks\.slack\.com/\w+/` + literal, `discord(?:app)?\.com/api/webhooks/` + literal, `webhook\.office\.com/` + literal,
		`api\.telegram\.org/bot([\w:-]{20,})`, `open-apis/bot/v2/hook/` + literal,
		// login commands
		`wandb login(?: +--(?:host \S+|\S+))* +([\w-]*(?:\d|[a-z][A-Z])[\w-]*)(?:$|[\s"';&])`,
		`login(?: +[^\s;&|]+){0,5}? +(?:--token|--password|-p)[ =]["']?` + literal, `login\((?:key=|token=)?["']([\w-]{20,})["']`,
	} {
		forms = append(forms, regexp.MustCompile(form))
	}
	return forms
})

const queryKey = `(?i:(?:[\w-]*[_-])?(?:token|signature|password|api_?key)|sig)=`

// LooksLikeSecret reports whether a variable gives access to something, so that its value is not for others.
func LooksLikeSecret(name, value string) bool {
	return mayBeSecret(value) && (variableNamePattern().MatchString(name) || variableValuePattern().MatchString(value))
}

func mayBeSecret(value string) bool {
	isMacro := strings.HasPrefix(value, "${") && strings.HasSuffix(value, "}")
	isBoolean := strings.EqualFold(value, "true") || strings.EqualFold(value, "false")
	return len(value) >= 4 && !isBoolean && !isMacro && !HasPlaceholder(value)
}

// isNamedSecret is [LooksLikeSecret] for an option, a parameter or a key of a config file.
func isNamedSecret(name, value string) bool {
	_, notNumber := strconv.ParseFloat(value, 64)
	if notNumber == nil || !mayBeSecret(value) || slices.Contains([]string{"none", "null"}, strings.ToLower(value)) {
		return false
	}
	isLongAndRandom := len(value) >= 16 && !strings.ContainsAny(value, " /<") && randomPattern().MatchString(value)
	return unambiguousNamePattern().MatchString(name) || (isLongAndRandom && tokenNamePattern().MatchString(name))
}

// SecretsByForm returns the secrets that a text has, judged by their form alone.
func SecretsByForm(text string) (found Secrets) {
	for _, form := range secretForms() {
		for _, m := range form.FindAllStringSubmatchIndex(text, -1) {
			prefix, value := text[m[0]:m[2]], text[m[2]:m[3]]
			endsLongerWord := prefix == "" && m[0] > 0 && isWordByte(text[m[0]-1]) // as sk- does in task-…
			if !endsLongerWord && !HasPlaceholder(value) {
				found = append(found, secret{prefix: prefix, value: value})
			}
		}
	}
	return found
}

// SecretsInCode is [SecretsByForm] for a source file. Its comments have examples such as user:password@host, whose words must stay elsewhere.
func SecretsInCode(text string) Secrets {
	found := SecretsByForm(text)
	for i, v := range found {
		found[i].isLocal = v.prefix != "" && !randomPattern().MatchString(v.value)
	}
	return found
}

// SecretsInValue returns the secrets in the value of an option, a parameter or a key of a config file.
func SecretsInValue(name, value string) Secrets {
	if isNamedSecret(name, value) {
		return Secrets{{name: name, prefix: name + "=", value: value, isWhole: true}}
	}
	return SecretsByForm(value)
}

// SecretsInCommand returns the secrets in a command line, or in one of its words.
func SecretsInCommand(text string) Secrets {
	return append(secretsAfterNames(text, isNamedSecret), SecretsByForm(text)...)
}

// SecretsOf returns the secrets among the variables of env, and in the commands of a setup.
func SecretsOf(env map[string]string, setup ...string) (found Secrets) {
	for name, value := range env {
		if LooksLikeSecret(name, value) {
			found = append(found, secret{name: name, prefix: name + "=", value: value, isVariable: true})
		}
		found = append(found, SecretsByForm(value)...)
	}
	commands := strings.Join(setup, "\n")
	isSecret := func(name, value string) bool {
		isVariable := !strings.ContainsAny(name, ".-")
		return isNamedSecret(name, value) || (isVariable && LooksLikeSecret(name, value))
	}
	return slices.Concat(found, secretsAfterNames(commands, isSecret), SecretsByForm(commands))
}

// secretsAfterNames returns the secrets among the assignments and options of shell commands.
func secretsAfterNames(text string, isSecret func(name, value string) bool) (found Secrets) {
	for _, m := range slices.Concat(assignmentPattern().FindAllStringSubmatch(text, -1), optionPattern().FindAllStringSubmatch(text, -1)) {
		prefix, name, value := m[1], m[2], m[3]
		isComputed := strings.IndexAny(strings.TrimPrefix(value, `"`), "$`") == 0
		if !isComputed && isSecret(name, strings.Trim(value, `"'`)) {
			found = append(found, secret{name: name, prefix: prefix, value: value})
		}
	}
	return found
}

func isWordByte(b byte) bool {
	return b == '_' || unicode.IsLetter(rune(b)) || unicode.IsDigit(rune(b))
}
