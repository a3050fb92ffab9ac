package command

import (
	"regexp"
	"testing"
)

// A result that only the source names is found in the output.
func TestResultsWithoutANameAreNamedBySource(t *testing.T) {
	for _, c := range []struct{ name, source, metric, printed, value string }{
		{"values in a row", "print(t, loss.item())", "loss", "499 0.25", "0.25"},
		{"a tensor", "print(epoch, total_loss)", "total_loss", "499 tensor(0.25, grad_fn=<X>)", "0.25"},
		{"percent signs", "print('[%s (%d %d%%) %.4f]' % (since(start, 1), epoch, epoch / n * 100, loss))", "loss", "[0m 2s (100 5%) 2.3456]", "2.3456"},
		{"format", "print('{}/{}\\t{:.3f}'.format(epoch, n, val_acc), end='')", "val_acc", "3/9\t0.912", "0.912"},
		{"an f-string behind an empty line", "print(f'\\n{epoch:>3}: {100 * acc:.1f} % ({err})')", "acc", "  3: 91.2 % (0.088)", "91.2"},
		{"a name in the output", "print(t, loss.item())\nprint('accuracy:', acc)", "", "", ""},
		{"a name in a format", "print('loss %.4f' % loss)", "", "", ""},
		{"names in a dict", "print({'epoch': epoch, 'eval_accuracy': acc})\nprint(t, loss)", "", "", ""},
		{"another way to report", "import wandb\nprint(t, loss.item())", "", "", ""},
		{"no result", "print(t, start, 'loss')", "", "", ""},
	} {
		found := ReadProgram([]Source{{Name: "t.py", Text: []byte(c.source)}}).UnnamedMetric()
		if found.Name != c.metric {
			t.Errorf("%s: the result is %q, want %q", c.name, found.Name, c.metric)
		}
		if m := regexp.MustCompile(found.Pattern).FindStringSubmatch(c.printed); c.metric != "" && (m == nil || m[1] != c.value) {
			t.Errorf("%s: %s finds %q in %q, want %s", c.name, found.Pattern, m, c.printed, c.value)
		}
	}
	files := []Source{{Name: "t.py", Text: []byte("import own\nprint(t, loss)")}, {Name: "own.py", Text: []byte("def test(): print(f'accuracy: {acc}')")}}
	if found := ReadProgram(files).UnnamedMetric(); found.Name != "" {
		t.Errorf("a module prints the accuracy by name, and the result is %s", found.Name)
	}
}

func TestAConcatenatedNameIsAName(t *testing.T) {
	if got := ReadProgram([]Source{{"t.py", []byte(`print("val_acc=" + str(acc))`)}}).UnnamedMetric(); got.Name != "" {
		t.Errorf("got %+v, want no unnamed metric", got)
	}
}
