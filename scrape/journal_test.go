package scrape

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/trainer/protocol"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func drain(r *Reader) (points []protocol.Point) {
	r.Finish()
	defer r.Close()
	for {
		line, err := r.Next()
		if errors.Is(err, io.EOF) {
			return points
		}
		points = append(points, must(line, err)...)
	}
}

// What was parsed is overwritten, so a second parse of any line would lose its values.
func TestOutputIsParsedOnce(t *testing.T) {
	testutil.Slow(t)
	var text []byte
	for epoch := 1; epoch <= 3000; epoch++ {
		text = fmt.Appendf(text, "Epoch %d\n1/2 ━ - loss: 9\r2/2 ━ - loss: 8\r2/2 ━ - loss: 0.%d\nval_acc: 0.%[1]d\n", epoch, epoch+1)
	}
	text = append(text, "val_acc: 0.99\nbye\n"...)
	rules := []Rule{{Name: "val_acc"}, {Name: "loss"}}
	for _, saved := range []int{70, len(text) / 2, len(text) - len("bye\n")} {
		path := filepath.Join(t.TempDir(), "stdout")
		newParser := func() *Parser { return must(NewParser(path, rules, false, func() Memory { return Memory{} })) }
		write := func(freed int64) { must(0, os.WriteFile(path, append(make([]byte, freed), text[freed:]...), 0o600)) }
		write(0)
		first := newParser()
		want := drain(must(first.NewReader(Position{}, &Choice{})))
		write(int64(len(text)))
		if again := drain(must(first.NewReader(Position{}, &Choice{}))); len(want) < 6000 || !slices.Equal(again, want) {
			t.Fatalf("a second reader has %d points, and the first %d", len(again), len(want))
		}

		must(0, os.Remove(path+".values"))
		write(0)
		write(must(newParser().Save(int64(saved))))
		torn := append(must(os.ReadFile(path+".values")), "{\"bytes\":900}\ncut by a crash"...)
		must(0, os.WriteFile(path+".values", torn, 0o600))
		var choice Choice
		if got := drain(must(newParser().NewReader(Position{}, &choice))); !slices.Equal(got, want) {
			t.Errorf("after a crash at byte %d, there are %d points, want %d", saved, len(got), len(want))
		}
		if finals := choice.Sources()["val_acc"].FinalValues("val_acc"); len(finals) != 1 || finals[0].Value != 0.99 {
			t.Errorf("after a crash at byte %d, the final values are %v", saved, finals)
		}
	}
}

func TestTheJournalKeepsEveryField(t *testing.T) {
	v := Value{
		Metric: "m", Number: 1, Unit: "s", Step: Step{N: 1, Says: stepMentioned, Reached: 2}, Line: "l", At: 1, End: 2, Kind: Whole, Form: Named, Label: "x", Partial: true,
		Objective: "o", stage: stage{1, 2, 3, true}, path: []string{"a"}, rivals: [][]string{{"b"}}, entry: &recordIdentity{Tags: []tag{{Key: "k", Text: "t"}}},
	}
	for _, flag := range v.flags() {
		*flag = true
	}
	for field, value := range reflect.ValueOf(v).Fields() {
		if value.IsZero() {
			t.Errorf("add the field %s to storedValue and to this test", field.Name)
		}
	}
	want := []lineResult{{Anchor: 1, End: 2, Habits: streamConventions{Block: "fold 1"}, values: []Value{v, v}}}
	if got := must(decodeLineResults(bytes.NewReader(must(encodeLineResults(want))))); !reflect.DeepEqual(got, want) {
		t.Errorf("decoded %+v, want %+v", got, want)
	}
}

func TestSampler(t *testing.T) {
	var s Sampler
	got := s.Append(nil, []byte("ut\r 10%|#\r 20%|##\r100%|###\rEpoch 2: 1%|\r   \racc 0.5\r\nac"))
	if want := "ut\r 20%|##\r100%|###\rEpoch 2: 1%|\racc 0.5\r\nac"; string(got) != want || s.Thinned {
		t.Errorf("kept %q (thinned: %t), want %q", got, s.Thinned, want)
	}
	got = s.Append(nil, []byte(strings.Repeat(strings.Repeat("batch 1\n", 1000)+"acc 0.5\n", 100)))
	if batches := bytes.Count(got, []byte("batch")); bytes.Count(got, []byte("acc")) != 100 || batches > 6000 || !s.Thinned {
		t.Errorf("kept %d scores and %d batches (thinned: %t)", bytes.Count(got, []byte("acc")), batches, s.Thinned)
	}
}
