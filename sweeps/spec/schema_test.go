package spec

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"swath/sweeps/command"
)

// validator checks values against a JSON Schema, as far as [Schema] uses its language.
type validator struct{ root map[string]any }

// check returns what is wrong with a value; empty if nothing is.
func (v validator) check(s map[string]any, value any, at string) string {
	for word, arg := range s {
		wrong := ""
		switch word {
		case "$schema", "title", "description", "definitions":
		case "$ref":
			name := strings.TrimPrefix(arg.(string), "#/definitions/")
			wrong = v.check(v.root["definitions"].(map[string]any)[name].(map[string]any), value, at)
		case "allOf":
			for _, part := range arg.([]any) {
				wrong += v.check(part.(map[string]any), value, at)
			}
		case "anyOf":
			var each []string
			for _, part := range arg.([]any) {
				each = append(each, v.check(part.(map[string]any), value, at))
			}
			if !slices.Contains(each, "") {
				wrong = strings.Join(each, " or ")
			}
		case "enum":
			if !slices.Contains(arg.([]any), value) {
				wrong = fmt.Sprintf("%s: %v is none of %v", at, value, arg)
			}
		case "type":
			kinds, several := arg.([]any)
			if !several {
				kinds = []any{arg}
			}
			if !slices.ContainsFunc(kinds, func(kind any) bool { return hasType(value, kind.(string)) }) {
				wrong = fmt.Sprintf("%s: %v is no %v", at, value, arg)
			}
		case "minItems":
			if list, is := value.([]any); is && len(list) < int(arg.(float64)) {
				wrong = at + " is too short"
			}
		case "minProperties":
			if m, is := value.(map[string]any); is && len(m) < int(arg.(float64)) {
				wrong = at + " is empty"
			}
		case "items":
			list, _ := value.([]any)
			for i, item := range list {
				wrong += v.check(arg.(map[string]any), item, fmt.Sprintf("%s[%d]", at, i))
			}
		case "required":
			for _, key := range arg.([]any) {
				m, is := value.(map[string]any)
				if _, has := m[key.(string)]; is && !has {
					wrong = fmt.Sprintf("%s has no %s", at, key)
				}
			}
		case "properties", "additionalProperties":
			known, _ := s["properties"].(map[string]any)
			m, _ := value.(map[string]any)
			for key, item := range m {
				rule, is := known[key].(map[string]any)
				switch {
				case is && word == "properties":
					wrong += v.check(rule, item, at+"."+key)
				case is || word == "properties":
				case arg == false:
					wrong += fmt.Sprintf("%s: unknown key %s", at, key)
				default:
					wrong += v.check(arg.(map[string]any), item, at+"."+key)
				}
			}
		default:
			panic("the test does not know the keyword " + word)
		}
		if wrong != "" {
			return wrong
		}
	}
	return ""
}

func hasType(value any, kind string) bool {
	switch value := value.(type) {
	case map[string]any:
		return kind == "object"
	case []any:
		return kind == "array"
	case string:
		return kind == "string"
	case bool:
		return kind == "boolean"
	case nil:
		return kind == "null"
	case int64:
		return kind == "integer" || kind == "number"
	case float64:
		return kind == "number" || kind == "integer" && value == float64(int64(value))
	}
	return false
}

// validate checks the source of a sweep file against the schema.
func validate(t *testing.T, source []byte) string {
	t.Helper()
	var v validator
	if err := json.Unmarshal(Schema(), &v.root); err != nil {
		t.Fatal(err)
	}
	d := &decoder{}
	value, ok := d.decodeValue(d.parseDocument(source))
	if !ok {
		t.Fatalf("%v in\n%s", d.errs, source)
	}
	return v.check(v.root, value, "the file")
}

// Every sweep file that ships, and those of the tests that are right, satisfy the schema.
func TestSchemaAcceptsGoodFiles(t *testing.T) {
	for _, pattern := range []string{"../library/*.yaml", "../../examples/*/*.yaml", "testdata/*.good.yaml"} {
		paths, err := filepath.Glob(pattern)
		if err != nil || len(paths) == 0 {
			t.Fatalf("no files %s: %v", pattern, err)
		}
		for _, path := range paths {
			source, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			if wrong := validate(t, source); wrong != "" {
				t.Errorf("%s: %s", path, wrong)
			}
		}
	}
}

func TestSchemaMarksMistakes(t *testing.T) {
	const good = "method: grid\ntrainer: fake\nparameters: {a: {values: [1, 2]}}\n"
	if wrong := validate(t, []byte(good)); wrong != "" {
		t.Fatal(wrong)
	}
	for change, want := range map[string]string{
		"method: grid -> method: gird":     "none of",
		"values: [1, 2] -> values: 3":      "no array",
		"values: -> valeus:":               "unknown key valeus",
		"trainer: -> trianer:":             "unknown key trianer",
		"method: grid -> repeat: 3":        "has no method",
		"{values: [1, 2]} -> {}":           "is empty",
		"trainer: fake -> zip: a":          "the file.zip",
		"trainer: fake -> retries: 'some'": "no integer",
	} {
		from, to, _ := strings.Cut(change, " -> ")
		if wrong := validate(t, []byte(strings.Replace(good, from, to, 1))); !strings.Contains(wrong, want) {
			t.Errorf("%s: the schema says %q, want %q", change, wrong, want)
		}
	}
}

// The schema lists the keys of the early stopping rules, and describes every macro, method and distribution.
func TestSchemaHasEveryName(t *testing.T) {
	file := fileKeyDocs()
	var methods []string
	for _, m := range Methods() {
		methods = append(methods, string(m))
	}
	want := append(slices.Concat(slices.Collect(maps.Values(stopKeys))...), "type")
	have := slices.Sorted(maps.Keys(file["early_terminate"].value["properties"].(map[string]schema)))
	if slices.Sort(want); !slices.Equal(have, slices.Compact(want)) {
		t.Errorf("schema.go describes the keys %v of early_terminate, and the decoder has %v", have, stopKeys)
	}
	for _, c := range []struct {
		about, format string
		names         []string
	}{
		{file["command"].description, "`${%s}`", command.MacroNames()},
		{file["method"].description, "`%s`", methods},
		{file["early_terminate"].description, "`%s`", stopTypes},
		{parameterKeyDocs()["distribution"].description, "`%s`", distributions},
	} {
		for _, name := range c.names {
			if name = fmt.Sprintf(c.format, name); !strings.Contains(c.about, name) {
				t.Errorf("schema.go does not describe %s", name)
			}
		}
	}
}

// The schema describes the keys that the decoder knows: all of them, and no others.
func TestSchemaHasEveryKey(t *testing.T) {
	for _, c := range []struct {
		decoder []string
		schema  map[string]keyDoc
	}{
		{keyNames, fileKeyDocs()},
		{slices.Concat(parameterKeys, shapeKeys), parameterKeyDocs()},
	} {
		if have, want := slices.Sorted(maps.Keys(c.schema)), slices.Sorted(slices.Values(c.decoder)); !reflect.DeepEqual(have, want) {
			t.Errorf("schema.go describes %v\nand the decoder has %v", have, want)
		}
	}
}
