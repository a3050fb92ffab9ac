package command

import (
	"path"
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
		`PRIVATE KEY-----\s*([\s\w+/=\\]{31,}[\w+/=])`, `Bearer ([\w.+/=-]{16,})`,
		// credentials in a URL
		`://[^/\s:@]*:([^\s"'/{}<>$]+)@`, `://(\w{20,})@`, `\?` + queryKey + literal, `&` + queryKey + literal,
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
	return unambiguousNamePattern().MatchString(name) || (tokenPattern().MatchString(name+"="+value) && randomPattern().MatchString(value))
}

// likelyVariablePattern matches NAME=VALUE if the name is that of a password, or if the value looks like a key.
var likelyVariablePattern = lazyregexp.New(`^\w*(?i:pass|pwd|secret|credential|auth)\w*=|^\w*(?i:token|key|cookie|dsn|pat)\w*=(.*` + mixed + `){2}`)

// isDoubtful reports whether a variable that looks like a secret may well be none, as in CACHE_KEY=resnet50, or with a commit.
func isDoubtful(name, value string) bool {
	return !isNamedSecret(name, strings.Trim(value, `"'`)) && !likelyVariablePattern().MatchString(name+"="+value)
}

// MayNameSecret reports whether a text has a part of any name for which [SecretsInValue] finds a secret.
func MayNameSecret(text string) bool {
	text = strings.ToLower(text)
	return slices.ContainsFunc([]string{"pass", "pwd", "secret", "key", "token"}, func(word string) bool { return strings.Contains(text, word) })
}

// SecretsByForm returns the secrets that a text has, judged by their form alone.
func SecretsByForm(text string) Secrets { return findForms(secretForms(), text) }

func findForms(forms []*regexp.Regexp, text string) (found Secrets) {
	for _, form := range forms {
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
	return append(SecretsByForm(text), findForms(hardCodedForms(), text)...).ExceptWords()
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

// SecretsOf returns the secrets among the variables of env, and in the commands of a setup.
func SecretsOf(env map[string]string, setup ...string) (found Secrets) {
	for name, value := range env {
		if LooksLikeSecret(name, value) {
			found = append(found, secret{name: name, prefix: name + "=", value: value, isVariable: true, isDoubtful: isDoubtful(name, value)})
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
			found = append(found, secret{name: name, prefix: prefix, value: value, isDoubtful: isDoubtful(name, value)})
		}
	}
	return found
}

func isWordByte(b byte) bool {
	return b == '_' || unicode.IsLetter(rune(b)) || unicode.IsDigit(rune(b))
}
