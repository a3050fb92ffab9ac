package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"regexp"
	"strings"
	"testing"
)

// denseConditions describes the conditions that mix && with ||, or that hide an assignment.
func denseConditions(root ast.Node) (problems []string) {
	isAnd := func(operand ast.Expr) bool {
		binary, ok := operand.(*ast.BinaryExpr)
		return ok && binary.Op == token.LAND
	}
	ast.Inspect(root, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.BinaryExpr:
			if node.Op == token.LOR && (isAnd(node.X) || isAnd(node.Y)) {
				problems = append(problems, "name the parts of "+types.ExprString(node))
			}
		case *ast.IfStmt:
			if isHiddenAssignment(node.Init) {
				problems = append(problems, "move the assignment out of if …; "+types.ExprString(node.Cond))
			}
		}
		return true
	})
	return problems
}

// isHiddenAssignment allows declarations, and the usual `if x, err = f(); err != nil`.
func isHiddenAssignment(statement ast.Stmt) bool {
	switch statement := statement.(type) {
	case *ast.IncDecStmt:
		return true
	case *ast.AssignStmt:
		last, isVariable := statement.Lhs[len(statement.Lhs)-1].(*ast.Ident)
		setsStatus := isVariable && (last.Name == "ok" || strings.HasSuffix(strings.ToLower(last.Name), "err"))
		return statement.Tok != token.DEFINE && !setsStatus
	}
	return false
}

func TestConditionsAreUnpacked(t *testing.T) {
	for _, s := range sources(t) {
		if s.test() || ast.IsGenerated(s.ast) || strings.Contains(s.file, "testdata/") {
			continue
		}
		for _, problem := range denseConditions(s.ast) {
			t.Errorf("%s: %s", s.file, problem)
		}
	}
}

func TestDenseConditionsAreRecognized(t *testing.T) {
	for condition, want := range map[string]int{
		"a || b && c": 1, "a || (b && c)": 0, "x = f(); x": 1, "n++; n > 1": 1, "x := f(); x": 0, "x, err = f(); err != nil": 0,
	} {
		function, err := parser.ParseExpr("func() { if " + condition + " {} }")
		if err != nil {
			t.Fatal(err)
		}
		if got := denseConditions(function); len(got) != want {
			t.Errorf("if %s: found %q, want %d problems", condition, got, want)
		}
	}
}

// The comments have one form, so that a search finds all code that serves a release.
func TestCompatibilityCommentsNameARelease(t *testing.T) {
	form := regexp.MustCompile(`^// Compatibility: needed for releases up to [0-9a-f]{7,8}\.$`)
	for _, s := range sources(t) {
		for _, group := range s.ast.Comments {
			for _, comment := range group.List {
				if strings.Contains(comment.Text, "Compatibility:") && !form.MatchString(comment.Text) {
					t.Errorf("%s: %q does not match %s", s.file, comment.Text, form)
				}
			}
		}
	}
}
