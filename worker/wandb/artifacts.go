package wandb

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"swath/internal/fileio"
)

// artifacts has what a trial's script logs with log_artifact, log_model and the like. Version 3 of the artifact
// "model" has its files in the directory model/v3, and its record in model/v3.json. So the next agent's server knows
// the version, too.
type artifacts struct {
	dir string // made with the first version
	mu  sync.Mutex
}

// artifactVersion is the record of a version of an artifact.
type artifactVersion struct {
	Name        string    `json:"name"`
	Number      int       `json:"version"`
	Type        string    `json:"type"`
	Description string    `json:"description,omitempty"`
	Metadata    string    `json:"metadata,omitempty"` // JSON
	Aliases     []string  `json:"aliases,omitempty"`
	LoggedAt    time.Time `json:"logged"`
	Digest      string    `json:"digest"`              // of its content
	Client      string    `json:"client_id,omitempty"` // what the client calls it before it has an id
	Complete    bool      `json:"complete"`            // all files have arrived
}

// dir returns the directory of the version's files.
func (v *artifactVersion) dir() string { return path.Join(v.Name, "v"+strconv.Itoa(v.Number)) }

// manifestPath returns the file with the client's list of the version's files. It is hidden, as users do not need it.
func (v *artifactVersion) manifestPath() string {
	return path.Join(v.Name, ".v"+strconv.Itoa(v.Number)+"-manifest.json")
}

// id returns the version's id, in the form of W&B's.
func (v *artifactVersion) id() string { return base64.StdEncoding.EncodeToString([]byte(v.dir())) }

// addAliases adds the aliases of a query.
func (v *artifactVersion) addAliases(q query) {
	for _, alias := range q.objectList("aliases") {
		v.Aliases = append(v.Aliases, alias.firstString("alias"))
	}
}

// save writes the version's record.
func (a *artifacts) save(v *artifactVersion) error {
	b, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	return writeFileInDir(a.dir, v.dir()+".json", bytes.NewReader(append(b, '\n')))
}

// versions returns the versions of an artifact, in order.
func (a *artifacts) versions(name string) (list []*artifactVersion) {
	if !filepath.IsLocal(name) {
		return nil
	}
	for {
		v := &artifactVersion{}
		if fileio.ReadJSON(filepath.Join(a.dir, name, fmt.Sprintf("v%d.json", len(list))), v) != nil {
			return list
		}
		list = append(list, v)
	}
}

// byID returns the version with an id, or nil.
func (a *artifacts) byID(id string) *artifactVersion {
	dir, _ := base64.StdEncoding.DecodeString(id) // what is no id names no version
	name, number, _ := strings.Cut(string(dir), "/v")
	list := a.versions(name)
	if n, err := strconv.Atoi(number); err == nil && n >= 0 && n < len(list) {
		return list[n]
	}
	return nil
}

// byName returns the complete version with a name such as model, model:best or model:v3; nil if there is none.
func (a *artifacts) byName(name string) *artifactVersion {
	name, alias, _ := strings.Cut(path.Base(name), ":") // without the entity and the project
	for _, v := range slices.Backward(a.versions(name)) {
		if v.Complete && (alias == "" || alias == "latest" || alias == "v"+strconv.Itoa(v.Number) || slices.Contains(v.Aliases, alias)) {
			return v
		}
	}
	return nil
}

// waitForVersion waits for a version that a script asks for right after it has logged it: the client logs in the background.
func (a *artifacts) waitForVersion(name string) {
	for range 50 {
		a.mu.Lock()
		v := a.byName(name)
		a.mu.Unlock()
		if v != nil {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// create makes the next version of an artifact. If the latest version has the same content, that one is returned.
func (a *artifacts) create(q query) (*artifactVersion, error) {
	v := &artifactVersion{
		Name: q.firstString("artifactCollectionName"), Type: q.firstString("artifactTypeName"), Description: q.firstString("description"),
		Metadata: q.firstString("metadata"), Digest: q.firstString("digest"), Client: q.firstString("clientID"), LoggedAt: time.Now().UTC(),
	}
	if v.Name != filepath.Base(v.Name) || !filepath.IsLocal(v.Name) {
		return nil, fmt.Errorf("%q is not a valid artifact name", v.Name)
	}
	v.addAliases(q)
	list := a.versions(v.Name)
	if n := len(list); n > 0 && list[n-1].Complete && list[n-1].Digest == v.Digest {
		return list[n-1], nil
	}
	v.Number = len(list)
	return v, a.save(v)
}

// copyInheritedFiles adds the files that a version has from an earlier one. The client does not send them again.
func (a *artifacts) copyInheritedFiles(v *artifactVersion) error {
	b, err := os.ReadFile(filepath.Join(a.dir, filepath.FromSlash(v.manifestPath())))
	if err != nil {
		return err
	}
	var manifest struct {
		Contents map[string]struct {
			Birth string `json:"birthArtifactID"`
			Ref   string `json:"ref"`
		} `json:"contents"`
	}
	if err := json.Unmarshal(b, &manifest); err != nil {
		return err
	}
	for name, entry := range manifest.Contents {
		from := a.byID(entry.Birth)
		isInherited := from != nil && (from.Number != v.Number || from.Name != v.Name)
		if entry.Ref != "" || !isInherited {
			continue
		}
		f, err := os.OpenInRoot(a.dir, path.Join(from.dir(), name))
		if err != nil {
			return err
		}
		err = writeFileInDir(a.dir, path.Join(v.dir(), name), f)
		if err = errors.Join(err, f.Close()); err != nil {
			return err
		}
	}
	return nil
}

// answerQuery answers a query about artifacts. The answer has everything that the client may ask for, as its versions
// ask for different things. It is nil if the query is about something else.
func (a *artifacts) answerQuery(operation string, q query, project object, urlOf func(parts ...string) string) (object, error) {
	if operation == "ArtifactMembershipByName" || operation == "ArtifactByName" {
		a.waitForVersion(q.firstString("name"))
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	toObject := func(v *artifactVersion) object { return a.versionObject(v, project, urlOf) }
	v := a.byID(q.firstString("artifactID", "artifactManifestID", "artifact_id", "artifactId", "id"))
	manifest := func(v *artifactVersion) object {
		return object{"artifactManifest": object{"id": v.id(), "file": object{
			"id": v.id(), "uploadHeaders": []any{}, "uploadUrl": urlOf("artifacts", v.manifestPath()),
		}}}
	}
	switch {
	case operation == "CreateArtifact":
		v, err := a.create(q)
		if err != nil {
			return nil, fmt.Errorf("keep the artifact %s: %w", q.firstString("artifactCollectionName"), err)
		}
		return object{"createArtifact": object{"artifact": toObject(v)}}, nil
	case operation == "CreateArtifactFiles":
		return object{"createArtifactFiles": object{"files": a.uploadURLs(q.objectList("artifactFiles"), urlOf)}}, nil
	case operation == "ClientIDMapping":
		return a.answerIDMapping(q), nil
	case strings.HasPrefix(operation, "ArtifactMembership"), strings.HasPrefix(operation, "GetArtifactMembership"), operation == "ArtifactType", operation == "ArtifactByName":
		return a.answerByName(q, project, toObject), nil
	case v == nil:
		return nil, nil
	case operation == "CreateArtifactManifest":
		return object{"createArtifactManifest": manifest(v)}, nil
	case operation == "UpdateArtifactManifest":
		return object{"updateArtifactManifest": manifest(v)}, nil
	case operation == "CommitArtifact":
		v.Complete = true
		return object{"commitArtifact": object{"artifact": toObject(v)}}, errors.Join(a.copyInheritedFiles(v), a.save(v))
	case operation == "UseArtifact":
		return object{"useArtifact": object{"artifact": toObject(v)}}, nil
	case operation == "LinkArtifact":
		linked := object{"versionIndex": v.Number, "artifactMembership": membershipObject(toObject(v))}
		return object{"linkArtifact": linked, "result": linked}, nil
	case operation == "AddAliases":
		v.addAliases(q)
		return object{"result": object{"success": true}}, a.save(v)
	case operation == "UpdateArtifact":
		v.Description, v.Metadata = cmp.Or(q.firstString("description"), v.Description), cmp.Or(q.firstString("metadata"), v.Metadata)
		updated := object{"artifact": toObject(v)}
		return object{"updateArtifact": updated, "result": updated}, a.save(v)
	case strings.HasPrefix(operation, "Artifact"), operation == "FetchArtifactManifest":
		return object{"artifact": toObject(v)}, nil
	}
	return nil, nil
}

// answerIDMapping answers a query for the server's ID of a version. It returns nil if no version has the client's ID.
func (a *artifacts) answerIDMapping(q query) object {
	found, _ := fileio.Glob(a.dir, "*", "v*.json") // the pattern is valid
	for _, file := range found {
		for _, v := range a.versions(filepath.Base(filepath.Dir(file))) {
			if v.Client == q.firstString("clientID") {
				return object{"clientIDMapping": object{"serverID": v.id()}}
			}
		}
	}
	return nil
}

// answerByName answers a query that identifies a version by its name and alias.
func (a *artifacts) answerByName(q query, project object, toObject func(*artifactVersion) object) object {
	wanted := q.firstString("name")
	if collection := q.firstString("collection"); collection != "" {
		wanted = collection + ":" + q.firstString("alias")
	}
	result := object{"artifact": nil, "artifactCollectionMembership": nil, "artifactCollection": nil}
	maps.Copy(result, project)
	v := a.byName(wanted)
	if v != nil {
		result["artifact"], result["artifactCollectionMembership"] = toObject(v), membershipObject(toObject(v))
		result["artifactCollection"] = object{"__typename": "ArtifactSequence", "name": v.Name, "artifactMembership": membershipObject(toObject(v))}
	}
	return object{"project": result}
}

// uploadURLs says where the client may send files of versions.
func (a *artifacts) uploadURLs(files []query, urlOf func(parts ...string) string) object {
	edges := []any{}
	for _, f := range files {
		if v := a.byID(f.firstString("artifactID")); v != nil {
			file := path.Join(v.dir(), f.firstString("name"))
			edges = append(edges, object{"node": object{
				"name": f.firstString("name"), "storagePath": file, "uploadUrl": urlOf("artifacts", file), "uploadHeaders": []any{},
				"artifact": object{"id": v.id()},
			}})
		}
	}
	return object{"edges": edges}
}

// versionObject returns a version as the client knows it.
func (a *artifacts) versionObject(v *artifactVersion, project object, urlOf func(parts ...string) string) object {
	edges, size := []any{}, int64(0)
	dir := filepath.Join(a.dir, filepath.FromSlash(v.dir()))
	_ = filepath.WalkDir(dir, func(file string, d fs.DirEntry, err error) error { // a version may have no files
		if err != nil || d.IsDir() {
			return err
		}
		if info, err := d.Info(); err == nil {
			size += info.Size()
		}
		name, err := filepath.Rel(dir, file)
		name = filepath.ToSlash(name)
		edges = append(edges, object{"node": object{
			"__typename": "File", "id": v.id(), "name": name, "directUrl": urlOf("artifacts", v.dir(), name),
		}})
		return err
	})
	files := object{"edges": edges, "totalCount": len(edges), "pageInfo": object{"__typename": "PageInfo", "hasNextPage": false, "endCursor": nil}}
	collection := object{"__typename": "ArtifactSequence", "name": v.Name, "project": project, "latestArtifact": nil}
	if latest := a.byName(v.Name); latest != nil {
		collection["latestArtifact"] = object{"id": latest.id(), "versionIndex": latest.Number}
	}
	aliases := []any{}
	for _, alias := range v.Aliases {
		aliases = append(aliases, object{"__typename": "ArtifactAlias", "id": v.id(), "alias": alias, "artifactCollection": collection})
	}
	state := "PENDING"
	if v.Complete {
		state = "COMMITTED"
	}
	logged := v.LoggedAt.Format(time.RFC3339)
	return object{
		"__typename": "Artifact", "id": v.id(), "state": state, "versionIndex": v.Number, "artifactType": object{"name": v.Type},
		"artifactSequence": collection, "aliases": aliases, "tags": []any{}, "description": v.Description, "metadata": v.Metadata,
		"digest": v.Digest, "size": size, "fileCount": len(edges), "createdAt": logged, "updatedAt": logged, "commitHash": "",
		"historyStep": nil, "createdBy": nil, "ttlDurationSeconds": -2, "ttlIsInherited": false, "files": files, "filesByManifestEntries": files,
		"currentManifest": object{"id": v.id(), "file": object{"id": v.id(), "directUrl": urlOf("artifacts", v.manifestPath())}},
	}
}

// membershipObject returns a version as a member of its collection.
func membershipObject(artifact object) object {
	return object{
		"__typename": "ArtifactCollectionMembership", "id": artifact["id"], "versionIndex": artifact["versionIndex"], "createdAt": artifact["createdAt"],
		"aliases": artifact["aliases"], "artifactCollection": artifact["artifactSequence"], "artifact": artifact, "files": artifact["files"],
	}
}

// serveFile sends a file of an artifact to the client, or receives it.
func (a *artifacts) serveFile(w http.ResponseWriter, r *http.Request) {
	file := r.PathValue("file")
	if r.Method == http.MethodPut {
		if err := writeFileInDir(a.dir, file, r.Body); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
		return
	}
	f, err := os.OpenInRoot(a.dir, file)
	if err != nil {
		http.Error(w, err.Error(), http.StatusNotFound)
		return
	}
	defer func() { _ = f.Close() }() // opened for reading
	http.ServeContent(w, r, "", time.Time{}, f)
}

// writeFileInDir makes a file below dir, and the directories above the file. Its name comes from the script, and cannot leave dir.
func writeFileInDir(dir, file string, content io.Reader) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }() // nothing is written to it
	if err := root.MkdirAll(path.Dir(file), 0o755); err != nil {
		return err
	}
	f, err := root.Create(file)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, content)
	return errors.Join(err, f.Close())
}
