package command

import (
	"slices"
	"strings"

	"swath/internal/lazyregexp"
)

// This file decides how null is passed. Parsers read --name=None as a string, which is true, so the only way to pass None is to omit an
// option whose default it is. A script that may convert the string itself keeps getting it.

// nullForm says what the declaration of an option means for null. If declarations disagree, the lowest form counts.
type nullForm int

const (
	nullConverted nullForm = iota // the script may convert the string, for all that is known
	nullAsText                    // the string stays a string, or is rejected
	nullOmitted                   // the same, but the default is None
)

var (
	// plainTypes are the words of types that do not convert the string None.
	plainTypes = strings.Fields("str int float bool string integer pathlib Path click STRING INT FLOAT typing Optional None List list")
	// convertsNone matches code that may turn the string into None.
	convertsNone = lazyregexp.New(`["']None["']|(?i:(?:lower|upper|casefold)\(\).*["']none["'])|(?:[^.\w]|literal_)eval\(`)
	// setsDefaults matches code that sets defaults outside of their declarations.
	setsDefaults = lazyregexp.New(`\bset_defaults\(|\b(?:argument_default|default_map|default_config_files|is_config_file)\b`)
)

// nullFormOf returns the form for an option of a parser that does not know the string None. keywords has the keywords of its declaration.
func nullFormOf(o Option, keywords map[string]string) nullForm {
	hasConverter := !strings.HasPrefix(o.Type, "click.Choice(") &&
		slices.ContainsFunc(identifier().FindAllString(o.Type, -1), func(name string) bool { return !slices.Contains(plainTypes, name) })
	hasAction := keywords["callback"]+keywords["cls"] != "" || !slices.Contains([]string{"", "store", "append", "extend"}, keywords["action"])
	hasOtherSource := keywords["envvar"]+keywords["env_var"]+keywords["prompt"] != ""
	switch {
	case hasConverter, hasAction, strings.HasPrefix(keywords[""], "**"), convertsNone().MatchString(o.Choices + o.Type + o.Default):
		return nullConverted
	case o.Required, hasOtherSource, o.Default != "None" && (o.Default != "" || o.Switch != nil):
		return nullAsText
	}
	return nullOmitted
}

// correctNullForms corrects the forms of options whose values or defaults the program changes outside of their declarations,
// and records those defaults.
func (p *Program) correctNullForms(files []*source) {
	var converting, defaults []string // the names in such code
	anyDefault := false
	for _, s := range files {
		for line := range strings.Lines(s.text) {
			// The plain searches are much faster, and a program may have a thousand modules.
			mayConvert := strings.Contains(line, "one") || strings.Contains(line, "NONE") || strings.Contains(line, "eval(")
			if mayConvert && convertsNone().MatchString(line) {
				converting = append(converting, identifier().FindAllString(line, -1)...)
			}
		}
		if !strings.Contains(s.text, "_default") && !strings.Contains(s.text, "default_map") && !strings.Contains(s.text, "_config_file") {
			continue
		}
		for _, at := range setsDefaults().FindAllStringIndex(s.code(), -1) {
			if s.text[at[1]-1] != '(' {
				anyDefault = true
				continue
			}
			for _, f := range s.parseFields(at[1]) {
				defaults = append(defaults, f.name)
				anyDefault = anyDefault || strings.HasPrefix(f.value, "**")
			}
		}
	}
	forms := map[string]nullForm{} // by the option's own name, because it has an entry for each alias
	p.changedDefaults = map[string]bool{}
	for name, o := range p.options {
		form := o.null
		if anyDefault || slices.Contains(defaults, name) {
			p.changedDefaults[o.Name] = true
		}
		if !p.isPython() || slices.Contains(converting, name) {
			form = nullConverted
		} else if p.changedDefaults[o.Name] {
			form = min(form, nullAsText)
		}
		if earlier, has := forms[o.Name]; !has || form < earlier {
			forms[o.Name] = form
		}
	}
	for _, o := range p.options {
		o.null = forms[o.Name]
	}
}

func (o *Option) isOmittedFor(v any) bool {
	return v == nil && o != nil && !o.IsPositional && o.null == nullOmitted
}

// OmitsNull reports whether ${args} passes null by leaving the parameter's option out.
func (p *Program) OmitsNull(name string) bool { return p.option(name).isOmittedFor(nil) }

// MisreadsNull reports whether the program would take a null that is passed for the string "None".
func (p *Program) MisreadsNull(name string) bool {
	o := p.option(name)
	return o != nil && o.null != nullConverted
}
