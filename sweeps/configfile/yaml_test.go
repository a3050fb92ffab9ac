package configfile

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"swath/sweeps"
)

// generateYAML writes a mapping with the forms that an encoder may change, and returns the keys of its numbers.
func generateYAML(r *rand.Rand, out *strings.Builder, group string, depth int) (numbers []string) {
	indent := strings.Repeat("    ", depth)
	pick := func(list ...string) string { return list[r.IntN(len(list))] }
	for i := range 1 + r.IntN(5) {
		key, comment := fmt.Sprint("k", i), pick("", " # note")
		out.WriteString(pick("", "", "\n", indent+"# heading\n") + indent + key + ":")
		switch kind := r.IntN(6); {
		case i == 0 && depth == 0, kind == 0:
			out.WriteString(" 0.1" + comment + "\n")
			numbers = append(numbers, group+key)
		case kind == 1 && depth < 3:
			out.WriteString(pick("", " !new:a.B", fmt.Sprint(" &a", out.Len())) + comment + "\n")
			numbers = append(numbers, generateYAML(r, out, group+key+".", depth+1)...)
		case kind == 2:
			fmt.Fprintf(out, " %s%s\n%s  one\n%[3]s%s  two\n%[3]s  three\n", pick(">", ">-", "|"), comment, indent, pick("", "  "))
		case kind == 3:
			fmt.Fprintf(out, "%s%s\n%s  - a: 1%[2]s\n%[3]s    b:\n%[3]s  - %s\n", pick("", " !apply:f"), comment, indent, pick("", "!ref <x>", "{a: }"))
		default:
			out.WriteString(" " + pick("", "~", "!PLACEHOLDER", "!ref <a>/b", "{a: , b: 1}", "[]", "''", "'010'", "1e-5", "!!python/tuple [1, 2]") + comment + "\n")
		}
	}
	return numbers
}

// valuesOf returns the tag, anchor and value of each node by its path.
func valuesOf(t *testing.T, text []byte) map[string]string {
	t.Helper()
	file, err := parseConfig("a.yaml", text)
	if err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}
	values := map[string]string{}
	for key, p := range file.locations {
		values[key] = p.node.ShortTag() + " &" + p.node.Anchor
		if p.node.Kind == yaml.ScalarNode && p.node.ShortTag() != "!!null" {
			values[key] += " " + p.node.Value
		}
	}
	return values
}

func TestWritingYAMLChangesOnlyTheSweptValues(t *testing.T) {
	t.Parallel()
	for seed := range uint64(2000) {
		var text strings.Builder
		r := rand.New(rand.NewPCG(seed, 0))
		numbers := generateYAML(r, &text, "", 0)
		key := numbers[r.IntN(len(numbers))]
		want, params := valuesOf(t, []byte(text.String())), sweeps.Params{key: 0.5}
		want[key] = "!!float & 0.5"
		if seed%2 == 0 {
			params[key] = []any{map[string]any{"units": int64(16)}}
			want[key], want[key+".0"], want[key+".0.units"] = "!!seq &", "!!map &", "!!int & 16"
		}
		edited, _, err := File{Path: "a.yaml", Keys: []string{key}}.ApplyParams([]byte(text.String()), params)
		if err != nil {
			t.Fatal(err)
		}
		hasLoneTag := strings.Contains(strings.ReplaceAll(string(edited), " ", ""), "\n!") // Python rejects that
		if hasLoneTag || !maps.Equal(valuesOf(t, edited), want) {
			t.Fatalf("seed %d: setting %s in\n%s\ngives\n%s", seed, key, &text, edited)
		}
	}
}

func TestParamsYAMLKeepsMappingsInLists(t *testing.T) {
	t.Parallel()
	got, err := ParamsYAML(sweeps.Params{"layers": []any{map[string]any{"units": int64(16)}}}, false)
	if err != nil || string(got) != "layers: [{units: 16}]\n" {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestASweptListKeepsItsTag(t *testing.T) {
	t.Parallel()
	got, _, err := File{Path: "a.yaml", Keys: []string{"size"}}.ApplyParams([]byte("size: !!python/tuple [1]\n"), sweeps.Params{"size": []any{int64(3)}})
	if err != nil || string(got) != "size: !!python/tuple [3]\n" {
		t.Errorf("got %q, %v", got, err)
	}
}
