package sweepfile

import "testing"

func TestAnEstimateUsesTheEpochsOfTheCommand(t *testing.T) {
	t.Parallel()
	dir := writeProject(t, map[string]string{
		"t.py": "import argparse\np = argparse.ArgumentParser()\np.add_argument('--lr')\np.add_argument('--epochs', type=int, default=300)\np.parse_args()\n",
	})
	for line, want := range map[string]float64{"python t.py": 300, "python t.py --epochs 3": 3} {
		f, _, err := rewriteFile(dir, []byte("method: grid\nparameters: {lr: {values: [1, 2]}}\ncommand: "+line))
		if err != nil {
			t.Fatal(err)
		}
		if got := f.epochCount(nil); got != want {
			t.Errorf("%s trains for %v epochs, want %v", line, got, want)
		}
	}
}
