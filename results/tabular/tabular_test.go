package tabular

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestWidth(t *testing.T) {
	for s, want := range map[string]int{
		"": 0, "abc": 3, "é": 1, "e\u0301": 1, "木": 2, "학습": 4, "🚀": 2, "ｆ": 2, "±σ": 2, "…█·": 3,
		"👩\u200d🔬": 2, "🇩🇪": 2, "शोध": 3,
	} {
		if got := Width(s); got != want {
			t.Errorf("Width(%q) = %d, want %d", s, got, want)
		}
	}
}

func TestCut(t *testing.T) {
	for _, c := range []struct {
		s              string
		width          int
		cut, shortened string
	}{
		{"abcdef", 6, "abcdef", "abcdef"}, {"abcdef", 5, "abcd…", "abcd…"}, {"木木木", 5, "木木…", "木木…"},
		{"木木木", 4, "木…", "木…"}, {"abc", 1, "…", "…"}, {"abc", 0, "", ""},
		{"/data/images/train/dogs", 12, "/data/image…", "/data/i…dogs"},
		{"木木木木木木木木木木", 9, "木木木木…", "木木木…木"},
	} {
		if got := Cut(c.s, c.width); got != c.cut {
			t.Errorf("Cut(%q, %d) = %q, want %q", c.s, c.width, got, c.cut)
		}
		if got := Shorten(c.s, c.width); got != c.shortened {
			t.Errorf("Shorten(%q, %d) = %q, want %q", c.s, c.width, got, c.shortened)
		}
	}
}

func TestClean(t *testing.T) {
	for s, want := range map[string]string{
		"plain, größer, 学习率, 👩\u200d🔬": "plain, größer, 学习率, 👩\u200d🔬",
		"two\r\nlines\tand a tab":      "two  lines and a tab",
		"\x1b[1;31mred\x1b[0m":         "red",
		"\x1b[2Jgone":                  `\x1b[2Jgone`,
		"\x1b]0;title\a":               `\x1b]0;title\a`,
		"x\u202eabc\u2066":             `x\u202eabc\u2066`,
		"b\xffad \ufffd":               "b\\xffad \ufffd",
		"a\u2028b\u200b":               `a b\u200b`,
	} {
		got := Clean(s)
		if got != want {
			t.Errorf("Clean(%q) = %q, want %q", s, got, want)
		}
		if again := Clean(got); again != got {
			t.Errorf("Clean(%q) = %q: it was clean", got, again)
		}
	}
}

func TestTable(t *testing.T) {
	columns := func() []Column {
		return []Column{
			{Head: "index", Cells: []string{"0", "12"}, Right: true, NeverShorten: true},
			{Head: "trial", Cells: []string{"4f1c9b", "77ab01"}, NeverShorten: true, Rank: 3},
			{Head: "path", Cells: []string{"/data/images/of/dogs", "/data/images/of/cats"}, Rank: 1},
			{Head: "层", Cells: []string{"学习", "b"}, Rank: 1},
			{Head: "loss", Cells: []string{"0.25", "1.50"}, Right: true, NeverShorten: true},
			{Head: "speed", Cells: []string{"100", "20"}, Right: true, NeverShorten: true, Rank: 2},
		}
	}
	for _, c := range []struct {
		limit int
		want  string
	}{
		{0, `
index  trial   path                  层    loss  speed
    0  4f1c9b  /data/images/of/dogs  学习  0.25    100
   12  77ab01  /data/images/of/cats  b     1.50     20
`},
		{46, `
index  path                  层    loss  speed
    0  /data/images/of/dogs  学习  0.25    100
   12  /data/images/of/cats  b     1.50     20
columns that do not fit: trial
`},
		{32, `
index  path           层    loss
    0  /data/im…dogs  学习  0.25
   12  /data/im…cats  b     1.50
columns that do not fit: trial,
  speed
`},
		{12, `
index  loss
    0  0.25
   12  1.50
columns that do not fit:
  trial, path, 层, speed
`},
		{8, `
index  loss
    0  0.25
   12  1.50
columns that do not fit:
  trial, path, 层, speed
`},
	} {
		var b strings.Builder
		if err := Write(&b, columns(), c.limit); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(strings.TrimPrefix(c.want, "\n"), b.String()); diff != "" {
			t.Errorf("a table no wider than %d (-want +got):\n%s", c.limit, diff)
		}
	}
}

// Texts that differ only in their middle stay apart.
func TestShortenAll(t *testing.T) {
	long := []string{"/mnt/datasets/images/train-v1/part.parquet", "short", "/mnt/datasets/images/train-v2/part.parquet", "/mnt/datasets/images/train-v1/part.parquet"}
	got := ShortenAll(long, 16)
	if got[0] == got[2] || got[0] != got[3] || got[1] != "short" {
		t.Errorf("got %q", got)
	}
	for _, s := range got {
		if Width(s) > 16 {
			t.Errorf("%q is too wide", s)
		}
	}
}

func TestShortenKeepsNumbersWhole(t *testing.T) {
	for text, want := range map[string]string{
		"validation_accuracy 0.9231":    "validat…0.9231",
		"learning_rate=0.0259254348123": "learning_rate…",
		"lr=1.2345e-05 optimizer=adamw": "lr=…damw",
	} {
		if got := Shorten(text, 14); got != want {
			t.Errorf("Shorten(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestLongTextsShowWhereTheyDiffer(t *testing.T) {
	const start, end = "You are a careful assistant for school mathematics. ", " Question: {question}"
	long := strings.Repeat("Show all of your work. ", 4)
	texts := []string{
		start + "Think step by step." + end, start + "Answer with one number." + end, "Solve the problem below, and explain it to a child of ten.",
		start + long + "Be brief. " + long + end, start + long + "Be polite. " + long + end,
	}
	got := ShortenAll(texts, 40)
	for i, want := range []string{"Think step", "Answer with", "Solve", "brief", "polite"} {
		if !strings.Contains(got[i], want) || Width(got[i]) > 40 {
			t.Errorf("%q lacks %q, or is too wide", got[i], want)
		}
	}
}

func TestNamesStayWhole(t *testing.T) {
	const name = "samples/generator-interpolation-epoch-0100.png"
	for _, width := range []int{20, 60, 80} {
		lines, _ := Lines(Columns([]string{"TRIAL", "NAME", "DETAILS"}, [][]string{{"3", name, strings.Repeat("text ", 20)}}), width)
		if !strings.Contains(lines[1], name) {
			t.Errorf("at width %d, the row is %q, want it to contain %q", width, lines[1], name)
		}
	}
}
