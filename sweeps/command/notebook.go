package command

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"swath/internal/lazyregexp"
	"swath/sweeps"
	"swath/sweeps/pyformat"
)

// This file sets parameters in notebooks. papermill inserts them after the cell with the tag "parameters", or at the top if there is none.
// That is too late if the cell already uses a parameter, and too early if a later cell assigns it. Such parameters are set in a copy of the
// notebook, directly after their assignment.

// notebook is the code of a notebook.
type notebook struct {
	text           []byte
	cells          []*source // empty for cells without code
	parametersCell int       // the index of the cell with the tag; -1 for none
	isPython       bool
	bindings       []binding
}

// binding is a top-level assignment to a variable.
type binding struct {
	name, value string // value is empty if the statement assigns several variables
	cell, end   int    // the cell's index, and where the statement ends in it
}

// assignedVariables matches the variables that a statement assigns.
var assignedVariables = lazyregexp.New(`^[ \t]*((?:\w+[ \t]*,[ \t]*)*\w+)[ \t]*(?::[^=\n]+)?=[^=]`)

// statements returns where the statements of Python code begin and end, without trailing comments.
func (s *source) statements() (all [][2]int) {
	code := s.code()
	for from := 0; from < len(code); {
		to := s.expressionEnd(from, "\n;")
		for to < len(code) && to > from && code[to-1] == '\\' {
			to = s.expressionEnd(to+1, "\n;")
		}
		if n := len(strings.TrimRight(code[from:to], " \t\r")); n > 0 {
			all = append(all, [2]int{from, from + n})
		}
		from = to + 1
	}
	return all
}

// parseNotebook returns nil if the text is no notebook.
func parseNotebook(text []byte) *notebook {
	var file struct {
		Metadata struct{ Kernelspec struct{ Language string } } `json:"metadata"`
		Cells    []struct {
			Kind     string                  `json:"cell_type"`
			Metadata struct{ Tags []string } `json:"metadata"`
			Source   any                     `json:"source"` // a string, or its lines
		} `json:"cells"`
	}
	if json.Unmarshal(text, &file) != nil {
		return nil
	}
	language := strings.ToLower(file.Metadata.Kernelspec.Language)
	n := &notebook{text: text, parametersCell: -1, isPython: language == "" || strings.HasPrefix(language, "python")}
	for i, c := range file.Cells {
		if n.parametersCell < 0 && slices.Contains(c.Metadata.Tags, "parameters") {
			n.parametersCell = i
		}
		s := &source{}
		if c.Kind == "code" {
			s.text = strings.Join((&Program{}).formatWords(c.Source), "")
		}
		n.cells = append(n.cells, s)
		for _, at := range s.statements() {
			line := s.code()[strings.LastIndexByte(s.code()[:at[0]], '\n')+1:]
			m := assignedVariables().FindStringSubmatchIndex(s.code()[at[0]:at[1]])
			if m == nil || line[0] == ' ' || line[0] == '\t' {
				continue
			}
			names := identifier().FindAllString(s.code()[at[0]+m[2]:at[0]+m[3]], -1)
			for _, name := range names {
				b := binding{name: name, cell: i, end: at[1]}
				if len(names) == 1 {
					b.value = s.trimmedText(at[0]+m[1]-1, at[1])
				}
				n.bindings = append(n.bindings, b)
			}
		}
	}
	return n
}

// assignments returns the assignments of a parameter's variable. Its name may differ in case, as in BATCH_SIZE.
func (n *notebook) assignments(name string) []binding {
	i := slices.IndexFunc(n.bindings, func(b binding) bool { return b.name == name })
	if i < 0 {
		i = slices.IndexFunc(n.bindings, func(b binding) bool { return strings.EqualFold(b.name, name) })
	}
	return slices.DeleteFunc(slices.Clone(n.bindings), func(b binding) bool { return i < 0 || b.name != n.bindings[i].name })
}

// replacedAssignmentIndex returns the assignment that a trial's value replaces: the first one in the tagged cell, or else the first one of all.
func (n *notebook) replacedAssignmentIndex(all []binding) int {
	return max(0, slices.IndexFunc(all, func(b binding) bool { return b.cell == n.parametersCell }))
}

// isInjectable reports whether papermill's inserted cell sets a variable before its first use.
func (n *notebook) isInjectable(b binding) bool {
	if n.parametersCell < 0 || b.cell > n.parametersCell {
		return false
	}
	mentions := 0
	for _, s := range n.cells[:n.parametersCell+1] {
		for _, w := range identifier().FindAllString(irrelevantCode().ReplaceAllString(s.text, ""), -1) { // strings count, because of f-strings
			if w == b.name {
				mentions++
			}
		}
	}
	return mentions <= 1
}

// readNotebook reads which parameters reach a notebook, and which variables a first sweep could vary.
func (p *Program) readNotebook(f Source) *Program {
	p.style = stylePapermill
	p.variables = map[string]string{}
	p.constantChanges = map[string]sourceChange{}
	n := parseNotebook(f.Text)
	p.parsedNotebook = n
	p.readsNoArguments = n != nil
	if n == nil {
		return p // papermill reports what is wrong with it
	}
	for _, s := range n.cells {
		for _, name := range identifier().FindAllString(s.text, -1) {
			p.variables[strings.ToLower(name)] = name
		}
	}

	// A variable that a trial cannot set gets advice instead.
	seen := map[string]bool{}
	for i, b := range n.bindings {
		key := strings.ToLower(b.name)
		if seen[key] {
			continue
		}
		seen[key] = true
		assignments := n.assignments(b.name)
		defaultAt := n.replacedAssignmentIndex(assignments)
		advice := ""
		b = assignments[defaultAt]
		reassignment := slices.IndexFunc(assignments[defaultAt+1:], func(b binding) bool { return b.cell > n.parametersCell && literalType(b.value) != "" })
		switch {
		case !n.isPython && !n.isInjectable(b):
			advice = "assign " + b.name + " in a cell that has the tag `parameters`, and use it only in later cells"
		case reassignment >= 0:
			advice = fmt.Sprintf("remove the second assignment of %s, in cell %d", b.name, assignments[defaultAt+1+reassignment].cell+1)
		case literalType(b.value) != "" && (n.parametersCell < 0 || b.cell == n.parametersCell):
			p.tunables = append(p.tunables, Declaration{b.name, &Option{Name: b.name, Type: literalType(b.value), Default: b.value, File: f.Name, Line: i}})
		}
		p.variables[key] = b.name
		if advice != "" {
			delete(p.variables, key)
			p.constantChanges[key] = sourceChange{advice: advice}
		}
	}
	return p
}

// literalType returns the type of a Python number, string or Boolean; empty for any other expression.
func literalType(value string) string {
	if _, err := strconv.Atoi(value); err == nil {
		return "int"
	}
	if _, err := strconv.ParseFloat(value, 64); err == nil && strings.ContainsAny(value, "0123456789") {
		return "float"
	}
	switch {
	case value == "True" || value == "False":
		return "bool"
	case value != "" && pyformat.StringLiteral().FindString(value) == value:
		return "str"
	}
	return ""
}

// NotebookCopy returns the file name and the content of a copy of the task's notebook that sets the parameters which papermill cannot set in
// time. rest has the other parameters. The name is empty if no copy is needed.
func (p *Program) NotebookCopy(task *sweeps.Task, params sweeps.Params) (name string, text []byte, rest sweeps.Params, err error) {
	n := p.parsedNotebook
	if n == nil || !n.isPython || !slices.Contains(task.Command, "${program}") || !PassesAllParams(task) {
		return "", nil, params, nil
	}
	var inserts []binding
	rest = maps.Clone(params)
	for _, name := range UnreferencedParams(task.Command, params) {
		all := n.assignments(name)
		if len(all) == 0 || n.isInjectable(all[n.replacedAssignmentIndex(all)]) {
			continue
		}
		for _, b := range all[:n.replacedAssignmentIndex(all)+1] {
			b.value = pyformat.Repr.Format(params[name])
			inserts = append(inserts, b)
		}
		delete(rest, name)
	}
	if len(inserts) == 0 {
		return "", nil, params, nil
	}
	if text, err = n.withAssignments(inserts); err != nil {
		return "", nil, nil, fmt.Errorf("set the parameters in a copy of %s: %w", task.Program, err)
	}
	return strings.TrimSuffix(path.Base(task.Program), ".ipynb") + ".input.ipynb", text, rest, nil
}

// withAssignments returns the notebook with a further assignment after each of some statements, and without the outputs of earlier runs.
func (n *notebook) withAssignments(inserts []binding) ([]byte, error) {
	var file map[string]any
	decoder := json.NewDecoder(bytes.NewReader(n.text))
	decoder.UseNumber()
	if err := decoder.Decode(&file); err != nil {
		return nil, err
	}
	slices.SortStableFunc(inserts, func(a, b binding) int { return b.end - a.end }) // from the end, so that the offsets stay valid
	cells, _ := file["cells"].([]any)
	for i, c := range cells {
		c, _ := c.(map[string]any)
		if c["cell_type"] != "code" {
			continue
		}
		code := n.cells[i].text
		for _, b := range inserts {
			if b.cell == i {
				code = code[:b.end] + "; " + b.name + " = " + b.value + code[b.end:]
			}
		}
		c["source"] = code
		c["outputs"] = []any{}
		c["execution_count"] = nil
	}
	return json.MarshalIndent(file, "", " ")
}
