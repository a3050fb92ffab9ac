package command

import (
	"strconv"
	"strings"

	"swath/internal/lazyregexp"
)

// ValueKind says how a script reads the word that it gets for a parameter.
type ValueKind int

// The kinds of values.
const (
	OtherArgument  ValueKind = iota // an option with its own converter, or one that the source does not show
	OtherKey                        // a key of a config
	Integer                         // by its type
	Float                           // by its type or its default
	DeclaredString                  // by its type, its choices or its default
	UntypedString                   // the declaration has no type, so the script gets a string, which it may convert
	StringKey                       // a key of a config that has a string
)

var stringType = lazyregexp.New(`^(?:(?:Optional|[Ll]ist)\[|\w+\.)*(?:str|string|STRING|character|enum|Path|Choice)\b`)

// ValueKind returns the kind of a parameter's values. current is the value that the script has without the parameter; nil if that is unknown.
func (p *Program) ValueKind(name string, current any) ValueKind {
	_, isString := current.(string)
	o := p.option(name)
	if o == nil || o.Switch != nil {
		switch {
		case isString:
			return StringKey
		case p.TakesAnyKey() || p.rejectsUnknown:
			return OtherKey
		}
		return OtherArgument
	}
	_, numberErr := strconv.ParseFloat(o.Default, 64)
	hasFloatDefault := numberErr == nil && strings.ContainsAny(o.Default, ".eE")
	switch {
	case o.takesIntegers():
		return Integer
	case stringType().MatchString(o.Type), o.Type == "" && stringLiterals(o.Default+o.Choices) != nil:
		return DeclaredString
	case strings.Contains(strings.ToLower(o.Type), "float"), hasFloatDefault:
		return Float
	case o.Type == "" && numberErr != nil && o.Line > 0 && (o.flags != nil || o.IsPositional):
		return UntypedString
	}
	return OtherArgument
}

// TakesList reports whether the source shows that an option takes several values.
func (p *Program) TakesList(name string) bool {
	o := p.option(name)
	return o != nil && (o.Arity == Many || o.Arity == Repeated || o.listSeparator != "")
}

// TakesFloat reports whether an option is declared as a float.
func (p *Program) TakesFloat(name string) bool {
	o := p.option(name)
	return o != nil && !o.isAmbiguous && o.Type == "float"
}

// HasChoices reports whether an option takes only some listed values.
func (p *Program) HasChoices(name string) bool {
	o := p.option(name)
	return o != nil && !o.isAmbiguous && numberList().MatchString(o.Choices)
}
