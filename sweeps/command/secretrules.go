package command

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"swath/internal/lazyregexp"
)

// A secret is recognized by the last word of its name, or by its form. Options and keys need a less ambiguous name than variables, because
// eos_token and label_key are hyperparameters.

var (
	variableNamePattern = lazyregexp.New(`(?i)(sshpass|pgpass|_pwd|secret|credentials?|token)\d*$`)
	// hyperparameterPattern matches the names that end like those of secrets, but are common in training.
	hyperparameterPattern = lazyregexp.New(`(?i)(^|[_.-])(eos|bos|pad|unk|sep|cls|mask|start|stop|end|max|min|num|n|` +
		`first|second|last|forward|backward|low|high|band|single|multi|one|two)[_.-]?(token|pass)$`)

	passwordNamePattern    = lazyregexp.New(`(?i)(passw(or)?d|passphrase)\d*$`)
	shortNamePattern       = lazyregexp.New(`((?i:(^|[_.-])(pass|pw))|[a-z](Pass|Pw))\d*$`)
	unambiguousNamePattern = lazyregexp.New(`(?i)(client[_-]?secret|(api|access|secret|private|wandb|openai)[_-]?key|` +
		`(hf|hub|huggingface|github|wandb|api|access|auth|bearer)[_-]?token)$`)
	// tokenPattern matches NAME=VALUE if the name is unambiguous only together with a value that is long or looks like a key, and is no path.
	tokenPattern = lazyregexp.New(`(?i:token|secret|pwd)=([^ /<]{16,}|([^ /<]*` + mixed + `){2}[^ /<]*)$`)
	// randomPattern matches what words do not have: a digit, or a capital after a small letter.
	randomPattern = lazyregexp.New(random)

	// assignmentPattern matches NAME=VALUE in a shell command, but not a version as in keyring==25.
	assignmentPattern = lazyregexp.New(`(?:^|[\s;&("'])(([\w.+-]+)=)(` + quotedWord + `|(?:\\.|[^\s;&|()"'=]=*)+)`)
	optionPattern     = lazyregexp.New(`(?:^|\s)((--[\w.-]+)[ \t]+)(` + quotedWord + `|[^\s;&|()"'-][^\s;&|()"']*)`)
)

const (
	random = `(?:\d|[a-z][A-Z])`
	// mixed occurs once in names such as item2vec, and often in a key.
	mixed      = `(?:\d[A-Za-z]|[a-z][A-Z])`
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
		`-----BEGIN [A-Z ]*PRIVATE KEY(?: BLOCK)?-----\s*([\s\w+/=\\]{31,}[\w+/=])`, `Bearer ([\w.+/=-]{16,})`,
		// credentials in a URL
		`://[^/\s:@]*:([^\s"'/{}<>$]+)(?:@|…)`, `://(\w{20,})@`, `\?` + queryKey + literal, `&` + queryKey + literal,
		// connection strings
		`; ?(?i:password|pwd|accountkey|sharedaccesskey)=` + literal,
		// webhooks
		`hooks\.slack\.com/\w+/` + literal, `discord(?:app)?\.com/api/webhooks/` + literal, `webhook\.office\.com/` + literal,
		`api\.telegram\.org/bot([\w:-]{20,})`, `open-apis/bot/v2/hook/` + literal,
		// login commands
		`wandb login(?: +--(?:host \S+|\S+))* +([\w-]*` + random + `[\w-]*)(?:$|[\s"';&])`,
		` login(?: +[^\s;&|]+){0,5}? +(?:--token|--password|-p)[ =]["']?` + literal, `login\((?:key=|token=)?["']([\w-]{20,})["']`,
		`echo ["']?` + literal + `["']? *\| *\S+ (?:\S+ )?login`, `login \S+ password ` + literal, `curl (?:\S+ +){0,5}?(?:-u|--user) +["']?[^\s:]+:` + literal,
	} {
		forms = append(forms, regexp.MustCompile(form))
	}
	return forms
})

const queryKey = `(?i:(?:[\w-]*[_-])?(?:token|signature|password|api_?key)|sig)=`

// IsSecretVariable reports whether the name of a variable shows that its value gives access to something.
func IsSecretVariable(name, value string) bool {
	isSuggestive := variableNamePattern().MatchString(name) && !hyperparameterPattern().MatchString(name)
	return isNamedSecret(name, value) || (mayBeSecret(value) && (isSuggestive || hasSecretName(name)))
}

func hasSecretName(name string) bool {
	isShort := shortNamePattern().MatchString(name) && !hyperparameterPattern().MatchString(name)
	return isShort || passwordNamePattern().MatchString(name) || unambiguousNamePattern().MatchString(name)
}

func isNumber(text string) bool {
	_, err := strconv.ParseFloat(text, 64)
	return err == nil
}

func isBoolean(text string) bool {
	return strings.EqualFold(text, "true") || strings.EqualFold(text, "false")
}

func mayBeSecret(value string) bool {
	isMacro := strings.HasPrefix(value, "${") && strings.HasSuffix(value, "}")
	isUnset := strings.EqualFold(value, "none") || strings.EqualFold(value, "null")
	return len(value) >= minSecretLength && !isBoolean(value) && !isMacro && !isUnset && !HasPlaceholder(value)
}

// minKeyLength keeps labels such as cache_key=bs32lr3e4 in the results.
const minKeyLength = 12

func isKeyName(name string) bool { return strings.HasSuffix(strings.ToLower(name), "key") }

// isNamedSecret is [IsSecretVariable] for an option, a parameter or a key of a config file.
func isNamedSecret(name, value string) bool {
	switch {
	case !mayBeSecret(value):
		return false
	case isNumber(value): // pw may be a weight
		return passwordNamePattern().MatchString(name)
	}
	isToken := tokenPattern().MatchString(name+"="+value) && randomPattern().MatchString(value)
	return hasSecretName(name) || isToken || (isKeyName(name) && len(value) >= minKeyLength && looksRandom(value))
}

// MayNameSecret reports whether a text has a part of any name for which [SecretsInValue] finds a secret.
func MayNameSecret(text string) bool {
	text = strings.ToLower(text)
	return slices.ContainsFunc([]string{"pass", "pw", "secret", "key", "token"}, func(word string) bool { return strings.Contains(text, word) })
}

// SecretsByForm returns the secrets that a text has, judged by their form alone.
func SecretsByForm(text string) Secrets { return secretsOfForms(secretForms(), text) }

func secretsOfForms(forms []*regexp.Regexp, text string) (found Secrets) {
	for _, o := range findForms(forms, text) {
		found = append(found, secret{prefix: o.prefix, value: text[o.from+len(o.prefix) : o.to]})
	}
	return found
}

func findForms(forms []*regexp.Regexp, text string) (found []occurrence) {
	for _, form := range forms {
		if fixed, _ := form.LiteralPrefix(); !strings.Contains(text, fixed) { // this is much faster for the many short fields of an answer
			continue
		}
		for _, m := range form.FindAllStringSubmatchIndex(text, -1) {
			prefix, value := text[m[0]:m[2]], text[m[2]:m[3]]
			endsLongerWord := prefix == "" && isInWord(text[:m[3]], m[0], m[3]) // as sk- does in task-…
			if !endsLongerWord && !HasPlaceholder(value) {
				found = append(found, occurrence{from: m[0], to: m[3], prefix: prefix})
			}
		}
	}
	return found
}

// hardCodedForms match a key that code assigns, as in os.environ["WANDB_API_KEY"] = "…". Unlike an identifier, it mixes digits and cases.
var hardCodedForms = sync.OnceValue(func() (forms []*regexp.Regexp) {
	const key = `((?:[\w+/-]*` + mixed + `){2}[\w+/=-]*)`
	for _, name := range []string{"api_key", "access_key", "secret_key", "_token", "password"} {
		forms = append(forms,
			regexp.MustCompile(name+`["'\]]* *(?:[:=]|, *default *=) *["']`+key+`["']`),
			regexp.MustCompile(strings.ToUpper(name)+`(?:["'\]]* *[:=] *["']|=|: )`+key))
	}
	return forms
})

// SecretsInCode returns the secrets of a source file or a comment. Those have examples such as user:password@host, whose words must stay elsewhere.
func SecretsInCode(text string) Secrets {
	return append(SecretsByForm(text), secretsOfForms(hardCodedForms(), text)...).ExceptWords()
}

// SecretsInValue returns the secrets in the value of an option, a parameter or a key of a config file.
func SecretsInValue(name, value string) Secrets {
	if isNamedSecret(name, value) {
		return secret{name: name, prefix: name + "=", value: value, isWhole: true}.withShortValue()
	}
	return SecretsByForm(value)
}

// SecretsInVariedValue is [SecretsInValue] for one of several values. A search over words under a name such as opt_pass tries no passwords.
func SecretsInVariedValue(name, value string) Secrets {
	if shortNamePattern().MatchString(name) && isPlain(value) {
		return nil
	}
	return SecretsInValue(name, value)
}

// SecretsInCommand returns the secrets in a command line, or in one of its words.
func SecretsInCommand(text string) Secrets {
	return append(secretsAfterNames(text), SecretsByForm(text)...)
}

// SecretsInRecordedCommand returns the secrets in the words of a command, which may begin with env and its variables.
func SecretsInRecordedCommand(words []string) (found Secrets) {
	isInEnv := len(words) > 0 && path.Base(words[0]) == "env"
	for i := 1; i < len(words); i++ {
		name, value, isAssignment := strings.Cut(words[i], "=")
		isInEnv = isInEnv && isAssignment
		if isInEnv {
			found = append(found, SecretsOf(map[string]string{name: value})...)
		}
		found = slices.Concat(found, SecretsInValue(words[i-1], words[i]), SecretsInCommand(words[i]))
	}
	return found
}

// SecretsOf returns the private values of env and the text of a setup, with the secrets among them.
func SecretsOf(env map[string]string, setup ...string) (found Secrets) {
	known := SecretsInCommand(strings.Join(setup, "\n"))
	for _, name := range slices.Sorted(maps.Keys(env)) {
		value := env[name]
		variable := secret{name: name, prefix: name + "=", value: value, isVariable: true}
		if IsSecretVariable(name, value) {
			known = append(known, variable.withShortValue()...)
		} else if IsPrivateValue(name, value) {
			variable.scope, variable.isLocal = InFreeText, true
			found = append(found, variable)
		}
		known, found = append(known, SecretsInCommand(value)...), append(found, privateParts(name, value)...)
	}
	for i, v := range known {
		if mayBeResult := isKeyName(v.name) || !looksRandom(v.value); mayBeResult {
			known[i].scope = max(v.scope, InOwnersView)
		}
	}
	var quoted []string // a worker hides the known secrets in what it quotes
	for _, item := range setup {
		quoted = append(quoted, known.For(InOwnersView).Hide(item))
	}
	return slices.Concat(known, found, privateSetup(setup), privateSetup(quoted))
}

// secretsAfterNames returns the secrets among the assignments and options of shell commands.
func secretsAfterNames(text string) (found Secrets) {
	for _, m := range slices.Concat(assignmentPattern().FindAllStringSubmatch(text, -1), optionPattern().FindAllStringSubmatch(text, -1)) {
		prefix, name, value := m[1], m[2], m[3]
		isSecret := isNamedSecret
		if isVariable := name == strings.ToUpper(name) && !strings.ContainsAny(name, ".-"); isVariable {
			isSecret = IsSecretVariable
		}
		isComputed := strings.IndexAny(strings.TrimPrefix(value, `"`), "$`") == 0
		if !isComputed && isSecret(name, strings.Trim(value, `"'`)) {
			found = append(found, secret{name: name, prefix: prefix, value: value}.withShortValue()...)
		}
	}
	return found
}

func isWordByte(b byte) bool {
	return b == '_' || unicode.IsLetter(rune(b)) || unicode.IsDigit(rune(b))
}
