package results

import (
	"bufio"
	"fmt"
	"strings"
	"unicode/utf8"

	"swath/results/tabular"
)

var latexMarkup = markup{escape: escapeLatex, number: "$%s$", plusMinus: ` \pm `, bold: `\mathbf{%s}`}

// writeLatex prints the grid as a table of LaTeX, with the rules of the package booktabs.
func (g *tableBuffer) writeLatex(w *bufio.Writer) error {
	g.applyLabels()
	writeLatex(w, g.columnsWithUncertainties(latexMarkup))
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

var latexEscaper = strings.NewReplacer(`\`, `\textbackslash{}`, `{`, `\{`, `}`, `\}`, `$`, `\$`, `&`, `\&`, `%`, `\%`, `#`, `\#`, `_`, `\_`,
	`~`, `\textasciitilde{}`, `^`, `\textasciicircum{}`, `<`, `\textless{}`, `>`, `\textgreater{}`, `|`, `\textbar{}`)

// latexSymbols replaces the characters in names that pdflatex has only as mathematical symbols.
var latexSymbols = func() *strings.Replacer {
	const symbols = `α\alpha β\beta γ\gamma δ\delta ε\varepsilon ϵ\epsilon ζ\zeta η\eta θ\theta ι\iota κ\kappa λ\lambda μ\mu ν\nu ξ\xi οo π\pi
		ρ\rho σ\sigma ς\varsigma τ\tau υ\upsilon φ\varphi ϕ\phi χ\chi ψ\psi ω\omega Γ\Gamma Δ\Delta Θ\Theta Λ\Lambda Ξ\Xi Π\Pi Σ\Sigma Υ\Upsilon
		Φ\Phi Ψ\Psi Ω\Omega ≤\leq ≥\geq ≠\neq ≈\approx ∞\infty ∇\nabla ℓ\ell √\surd −- ₀{}_0 ₁{}_1 ₂{}_2 ₃{}_3 ₄{}_4 ₅{}_5 ₆{}_6 ₇{}_7 ₈{}_8 ₉{}_9`
	var pairs []string
	for entry := range strings.FieldsSeq(symbols) {
		_, size := utf8.DecodeRuneInString(entry)
		pairs = append(pairs, entry[:size], `\ensuremath{`+entry[size:]+"}")
	}
	return strings.NewReplacer(pairs...)
}()

// escapeLatex escapes s so that LaTeX prints it literally.
func escapeLatex(s string) string {
	if s == missingCell {
		return "--"
	}
	s = latexSymbols.Replace(latexEscaper.Replace(s))
	if rest := strings.TrimLeft(s, " "); strings.HasPrefix(rest, "[") || strings.HasPrefix(rest, "*") {
		return "{}" + s // the command that ends the previous row would take it for an argument
	}
	return s
}
