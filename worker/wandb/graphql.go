package wandb

import (
	"cmp"
	"net/http"
	"net/url"
	"regexp"
	"strings"
)

// operationPattern matches the name of a query, and typeProbePattern the types that old clients ask the server's schema for.
var (
	operationPattern = regexp.MustCompile(`\b(?:query|mutation)\s+(\w+)`)
	typeProbePattern = regexp.MustCompile(`(?:(\w+)\s*:\s*)?__type\b`)
)

type object = map[string]any

// query has the variables of a query.
type query map[string]any

// firstString returns the first of the variables that is a nonempty string.
func (q query) firstString(variables ...string) string {
	for _, name := range variables {
		if s, ok := q[name].(string); ok && s != "" {
			return s
		}
	}
	return ""
}

// objectList returns a variable that is a list of objects.
func (q query) objectList(variable string) (list []query) {
	all, _ := q[variable].([]any)
	for _, o := range all {
		if o, ok := o.(object); ok {
			list = append(list, o)
		}
	}
	return list
}

// answerQuery answers the client's queries before, during and after a run. The client continues if a
// query is refused.
func (s *Server) answerQuery(w http.ResponseWriter, r *http.Request) {
	var q struct {
		Query     string `json:"query"`
		Variables query  `json:"variables"`
	}
	t := s.findTrial(r.PathValue("trial"))
	if !decodeRequest(w, r, t, &q) {
		return
	}
	operation := ""
	if m := operationPattern.FindStringSubmatch(q.Query); m != nil {
		operation = m[1]
	} else if strings.Contains(q.Query, "viewer") { // old clients check their key so
		operation = "Viewer"
	}
	if input, ok := q.Variables["input"].(object); ok {
		q.Variables = input
	}
	variableOr := func(variable, otherwise string) string { return cmp.Or(q.Variables.firstString(variable), otherwise) }
	urlOf := func(parts ...string) string {
		u := url.URL{Scheme: "http", Host: r.Host, Path: "/" + r.PathValue("trial") + "/" + strings.Join(parts, "/")}
		return u.String()
	}
	entity := object{"id": "swath", "name": cmp.Or(q.Variables.firstString("entity", "entityName"), "swath")}
	project := object{"id": "swath", "internalId": "swath", "name": cmp.Or(q.Variables.firstString("project", "projectName"), "swath"), "entity": entity}
	var data object
	switch operation {
	case "Viewer", "GetDefaultEntity":
		data = object{"viewer": object{
			"id": "swath", "entity": "swath", "username": "swath", "email": "", "flags": "{}", "teams": object{"edges": []any{}},
		}}
	case "UpsertBucket":
		run := variableOr("name", variableOr("id", "run"))
		data = object{"upsertBucket": object{"inserted": true, "bucket": object{
			"id": run, "name": run, "displayName": variableOr("displayName", run), "description": "", "config": "{}", "sweepName": variableOr("sweep", ""),
			"project": project, "historyLineCount": 0,
		}}}
	case "ServerFeaturesQuery":
		data = object{"serverInfo": object{"features": []any{}}}
	case "RunResumeStatus":
		data = object{"model": object{"id": "swath", "name": project["name"], "entity": entity, "bucket": t.resumeStatus(variableOr("name", "run"))}}
	case "RunStoppedStatus": // the answers of handleFileStream say whether the run should stop
		data = object{"project": object{"run": object{"stopped": false}}}
	case "CreateRunFiles":
		files := []any{}
		names, _ := q.Variables["files"].([]any)
		for _, n := range names {
			if n, ok := n.(string); ok {
				files = append(files, object{"name": n, "uploadUrl": urlOf("upload", variableOr("run", "run"), n)})
			}
		}
		data = object{"createRunFiles": object{"runID": variableOr("run", "run"), "uploadHeaders": []any{}, "files": files}}
	case "UpsertSweep":
		data = object{"upsertSweep": object{"configValidationWarnings": []any{}, "sweep": object{"name": "swath", "project": project}}}
	case "CreateAgent":
		data = object{"createAgent": object{"agent": object{"id": "swath"}}}
	case "Heartbeat":
		commands := s.agentCommands(r.PathValue("trial"), variableOr("runState", "{}"))
		data = object{"agentHeartbeat": object{"agent": object{"id": "swath"}, "commands": commands}}
	default:
		switch {
		case t != nil && (operation == "Run" || operation == "RunFiles"):
			data = t.answerRestoreQuery(q.Variables, project, urlOf)
		case t != nil:
			var err error
			if data, err = t.artifacts.answerQuery(operation, q.Variables, project, urlOf); err != nil {
				writeJSON(w, errorResponse(err.Error()))
				return
			}
		}
		if data != nil {
			break
		}
		types := typeProbePattern.FindAllStringSubmatch(q.Query, -1)
		if types == nil {
			writeJSON(w, errorResponse("swath does not support "+operation))
			return
		}
		data = object{}
		for _, match := range types {
			alias := match[1]
			data[cmp.Or(alias, "__type")] = object{"name": "", "fields": []any{}, "inputFields": []any{}}
		}
	}
	writeJSON(w, object{"data": data})
}

func errorResponse(message string) object {
	return object{"data": nil, "errors": []any{object{"message": message}}}
}
