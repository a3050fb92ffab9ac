package results

import (
	"bufio"
	"fmt"
	"strings"

	"swath/results/tabular"
)

var latexMarkup = markup{text: plainLatex, number: "$%s$", around: ` \pm `, bold: `\mathbf{%s}`}

// latex prints the grid as a table of LaTeX, with the rules of the package booktabs.
func (g *grid) latex(w *bufio.Writer) error {
	g.label()
	writeLatex(w, g.measured(latexMarkup))
	return w.Flush() // it returns the first error of the writer
}

// writeLatex prints columns whose cells are LaTeX.
func writeLatex(w *bufio.Writer, columns []tabular.Column) {
	align := ""
	heads := make([]string, len(columns))
	for i, c := range columns {
		heads[i] = c.Head
		if c.Right {
			align += "r"
		} else {
			align += "l"
		}
	}
	fmt.Fprintf(w, "\\begin{tabular}{%s}\n\\toprule\n%s \\\\\n\\midrule\n", align, strings.Join(heads, " & "))
	for row := range rowCount(columns) {
		cells := make([]string, len(columns))
		for i, c := range columns {
			cells[i] = c.Cells[row]
		}
		fmt.Fprintf(w, "%s \\\\\n", strings.Join(cells, " & "))
	}
	fmt.Fprint(w, "\\bottomrule\n\\end{tabular}\n")
}

func rowCount(columns []tabular.Column) int {
	if len(columns) == 0 {
		return 0
	}
	return len(columns[0].Cells)
}

var latexSigns = strings.NewReplacer(`\`, `\textbackslash{}`, `{`, `\{`, `}`, `\}`, `$`, `\$`, `&`, `\&`, `%`, `\%`, `#`, `\#`, `_`, `\_`,
	`~`, `\textasciitilde{}`, `^`, `\textasciicircum{}`, `<`, `\textless{}`, `>`, `\textgreater{}`)

// plainLatex escapes s so that LaTeX prints it literally.
func plainLatex(s string) string {
	if s == nothing {
		return "--"
	}
	return latexSigns.Replace(s)
}
