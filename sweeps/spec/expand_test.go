package spec

import (
	"errors"
	"strings"
	"testing"
)

// A sweep file can take the names of files and the rows of a table. Its record then has the values.
func TestValuesFromFiles(t *testing.T) {
	list := func(pattern string) ([]string, error) {
		if pattern != "data/*.csv" {
			return nil, errors.New("no file matches " + pattern)
		}
		return []string{"data/a b.csv", "data/1.csv"}, nil
	}
	tables := map[string]string{
		"points.csv": "lr,width,name\n0.1,64,a #1\n0.01,128,\"b, c\"\n",
		"german.csv": "\ufeff;lr;n\r\n0;0,5;1\r\n1;0,25;2\r\n",
		"hydra.csv":  "'+lr,n\n0.5,1\n",
		"gap.csv":    "lr,n\n1,\n",
	}
	read := func(file string) ([]byte, error) { return []byte(tables[file]), nil }
	for _, c := range []struct{ parameters, want string }{
		{"{file: {glob: data/*.csv}, opt: {parameters: {x: {glob: 'data/*.csv'}}}, n: {value: 1}}", `{"file":"data/a b.csv","n":1,"opt":{"x":"data/a b.csv"}} {"file":"data/a b.csv","n":1,"opt":{"x":"data/1.csv"}} {"file":"data/1.csv","n":1,"opt":{"x":"data/a b.csv"}} {"file":"data/1.csv","n":1,"opt":{"x":"data/1.csv"}}`},
		{"points.csv", `{"lr":0.1,"name":"a #1","width":64} {"lr":0.01,"name":"b, c","width":128}`},
		{"german.csv", `{"lr":0.5,"n":1} {"lr":0.25,"n":2}`},
		{"hydra.csv", `{"+lr":0.5,"n":1}`},
		{"gap.csv", "s.yaml:2:13: parameters: gap.csv: a point has no value for n"},
		{"{file: {glob: '*.txt'}}", "s.yaml:2:13: parameters: no file matches *.txt"},
	} {
		source, err := Expand([]byte("method: grid\nparameters: "+c.parameters+"\nprogram: t.py\n"), "s.yaml", list, read)
		if err != nil {
			if !strings.HasPrefix(err.Error(), c.want) {
				t.Errorf("%s: %v", c.parameters, err)
			}
			continue
		}
		_, plan, err := Read(source, "s.yaml")
		if err != nil {
			t.Errorf("%s: %v\n%s", c.parameters, err, source)
			continue
		}
		var points []string
		for i := range plan.Size() {
			if p, err := plan.At(i); err == nil {
				points = append(points, string(p.Params.JSON()))
			}
		}
		if got := strings.Join(points, " "); got != c.want {
			t.Errorf("%s: %s\nwant %s", c.parameters, got, c.want)
		}
	}
}
