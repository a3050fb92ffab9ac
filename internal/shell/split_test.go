package shell

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"testing"
)

func markVariable(name string) (string, error) { return "<" + name + ">", nil }

func TestSplit(t *testing.T) {
	for text, want := range map[string]string{
		`python t.py --name "bird songs" ''`:   `map[] ["python" "t.py" "--name" "bird songs" ""]`,
		`a \ --b 1 \` + "\n  --c 2 # comment":  `map[] ["a" "--b" "1" "--c" "2"]`,
		"# first\na\n# last":                   `map[] ["a"]`,
		`python ..\..\src\2\t.py a\ b`:         `map[] ["python" "..\\..\\src\\2\\t.py" "a b"]`,
		`A=1 B="x y" C=~/a:~/b run D=2`:        `map[A:1 B:x y C:<HOME>/a:<HOME>/b] ["run" "D=2"]`,
		`'A'=1`:                                `map[] ["A=1"]`,
		`a ~ ~/x --d=~/y ~key b~/c '~/d'`:      `map[] ["a" "<HOME>" "<HOME>/x" "--d=<HOME>/y" "~key" "b~/c" "~/d"]`,
		`a $X/y "$Y z" '$Z' 5$`:                `map[] ["a" "<X>/y" "<Y> z" "$Z" "5$"]`,
		`a ${resume:c-*} ${x?a:b} ${f:${g} h}`: `map[] ["a" "${resume:c-*}" "${x?a:b}" "${f:${g} h}"]`,
		`a k=[1,2] [3] m={a:1,b:2} k[0]=1 "*"`: `map[] ["a" "k=[1,2]" "[3]" "m={a:1,b:2}" "k[0]=1" "*"]`,
	} {
		line, err := Split(text, markVariable, nil)
		if got := fmt.Sprintf("%v %q", line.Env, line.Words); got != want || err != nil {
			t.Errorf("%s\n got %s (%v)\nwant %s", text, got, err, want)
		}
	}
}

func TestSplitRefusesWhatNeedsAShell(t *testing.T) {
	for text, want := range map[string]string{
		"a *.csv": "pattern", "a part[12].csv": "pattern", "a {x,y}.csv": "pattern",
		"a $(date)": "substitution", "a \"`date`\"": "substitution",
		"a | tee log": "pipe", "a > log 2>&1": "redirection",
		"cd x && a": "several commands", "a; b": "several commands", "a\nb": "several commands",
		"a k=(1,2)": "parenthesis", `a "b`: "not closed", "a 'b": "not closed",
	} {
		if _, err := Split(text, markVariable, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: the error is %v, want %q", text, err, want)
		}
	}
}

func TestSplitAgreesWithARealShell(t *testing.T) {
	sh, err := exec.LookPath("sh")
	if err != nil {
		t.Skip("needs sh")
	}
	random := rand.New(rand.NewPCG(1, 2))
	some := func(parts ...string) (text string) {
		for range random.IntN(4) {
			text += parts[random.IntN(len(parts))]
		}
		return text
	}
	const script = `printf '%s\0'`
	text := script
	for range 2000 {
		plain := some("a", "é", "-", "=", "/", ",", ":", "$V/", `\"`, `\'`, `\\`, `\$`, `\*`, `\;`, `\~`, `x\ `, `x#`, "\\\n")
		single := "'" + some("a", " ", `"`, `\`, "$V", "*", "#", "\n", "|", "~") + "'"
		double := `"` + some("a", " ", "'", `\\`, `\"`, `\$`, `\a`, "$V/", "*", "#", "\n", "\\\n", ";", "(", "~") + `"`
		text += " " + some(plain, single, double, " ~/h ", "\t")
	}
	text += " end"
	cmd := exec.Command(sh, "-c", text)
	cmd.Env = []string{"V=<V>", "HOME=<HOME>"}
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	line, err := Split(text, markVariable, nil)
	if err != nil {
		t.Fatal(err)
	}
	got, want := line.Words[2:], strings.Split(strings.TrimSuffix(string(out), "\x00"), "\x00")
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			t.Fatalf("word %d is %q, but sh has %q", i, got[i], want[i])
		}
	}
	if again, err := Split(Quote(want...), markVariable, nil); len(got) != len(want) || err != nil || !slices.Equal(again.Words[1:], want[1:]) {
		t.Errorf("%d words, but sh has %d, or quoting them does not give them back (%v)", len(got), len(want), err)
	}
}

// Copying the text for each character would allocate gigabytes.
func TestLongLinesAreNotCopiedRepeatedly(t *testing.T) {
	for _, part := range []string{"a", "a ", "=~/", "${", "\n#", `"\\"`} {
		text := "x " + strings.Repeat(part, (maxLength-2)/len(part))
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := Split(text, markVariable, nil)
		runtime.ReadMemStats(&after)
		if allocated := after.TotalAlloc - before.TotalAlloc; err != nil || allocated > 5000*maxLength {
			t.Errorf("%q: %d bytes were allocated (%v)", part, allocated, err)
		}
		if _, err := Split(text+" more", markVariable, nil); !errors.Is(err, ErrTooLong) {
			t.Errorf("%q: the error of a longer line is %v", part, err)
		}
	}
}
