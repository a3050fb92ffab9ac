package coordinator

import (
	"cmp"
	"context"
	"slices"

	"swath/internal/chunk"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/command"
	"swath/sweeps/configfile"
	"swath/sweeps/spec"
)

// Records have the real values of secrets. Both APIs hide them in every answer, with [Coordinator.SecretsToHide]. This file also hides them
// where that would come too late: before a query filters by them, and in content that is sent in pieces.

// MayReadSecrets reports whether the context's user gets the secrets of an owner's sweeps. A viewer owns none, whatever name it has chosen.
func MayReadSecrets(ctx context.Context, owner string) bool {
	u := userOf(ctx)
	return u.ownsSecretsOf(owner) && !u.isSharing
}

func (u user) ownsSecretsOf(owner string) bool {
	isOwner := owner != "" && owner == u.name && u.role != sweeps.RoleViewer
	return isOwner || u.role == sweeps.RoleAdmin || u.role == sweeps.RoleOwner
}

// ForSharing returns a context for answers that the user may show to others, so that they lack the user's own secrets too.
func ForSharing(ctx context.Context) context.Context {
	u := userOf(ctx)
	u.isSharing = true
	return context.WithValue(ctx, userKey{}, u)
}

// SecretsToHide returns the secrets of a sweep that the context's user must not get.
func (c *Coordinator) SecretsToHide(ctx context.Context, sw *sweeps.Sweep) command.Secrets {
	switch {
	case MayReadSecrets(ctx, sw.By):
		return nil
	case userOf(ctx).ownsSecretsOf(sw.By):
		return c.SecretsOf(sw).For(command.InFiles)
	}
	return c.SecretsOf(sw)
}

// HideSecretsOfWorkers hides what the context's user must not get in the problems of workers, which quote the errors of any sweep.
func (c *Coordinator) HideSecretsOfWorkers(ctx context.Context, workers []sweeps.WorkerStatus) error {
	hasProblem := func(w sweeps.WorkerStatus) bool { return w.Trouble != "" || w.NoTrials != "" || len(w.Exclusions) > 0 }
	if MayReadSecrets(ctx, "") || !slices.ContainsFunc(workers, hasProblem) {
		return nil
	}
	list, err := c.Sweeps()
	var secrets command.Secrets
	for _, st := range list {
		secrets = append(secrets, c.SecretsToHide(ctx, st.Sweep)...)
	}
	secrets = secrets.Numbered(nil)
	for i, w := range workers {
		workers[i].Trouble, workers[i].NoTrials, workers[i].Exclusions = secrets.Hide(w.Trouble), secrets.Hide(w.NoTrials), secrets.HideInEach(w.Exclusions)
	}
	return err
}

// secretsKey identifies a version of a sweep, or only its stored text, which many sweeps of an owner may share.
type secretsKey struct {
	sweep          sweeps.SweepID
	edits, added   int
	owner, sources string
}

// SecretsOf returns the secrets in all versions of a sweep's file, in its stored code and in the trials that a user has added, and the known forms.
func (c *Coordinator) SecretsOf(sw *sweeps.Sweep) command.Secrets {
	sources := cmp.Or(sw.Code.Sources, string(sw.ID)) // old text has no ID
	secrets, _ := c.secrets.Load(secretsKey{sw.ID, len(sw.Versions), len(sw.AddedByUser), sw.By, sources}, func() (command.Secrets, error) {
		inCode, err := c.codeSecrets.Load(secretsKey{owner: sw.By, sources: sources}, func() (command.Secrets, error) {
			text, err := c.store.SourceText(sw.ID, sw.Code.Sources)
			if text.ID != sw.Code.Sources { // a new sweep's text is stored a moment after its record
				err = cmp.Or(err, sweeps.ErrNotFound)
			}
			return secretsInCode(text), err
		})
		added, addedErr := c.store.Rows(sw.ID, sw.AddedByUser)
		added = slices.DeleteFunc(added, func(t *sweeps.Trial) bool { return t == nil })
		return spec.SecretsOf(sw, inCode, added...), cmp.Or(err, addedErr)
	}) // after an error, the file's secrets are hidden, and the next call reads the code again
	return secrets.ExceptIn(sw.Name+"\n"+sw.By, command.InResults).WithForms()
}

// secretsInCode returns the secrets in stored text.
func secretsInCode(text sweeps.SourceText) (found command.Secrets) {
	for _, f := range text.Files {
		inConfig := secretsInConfig(f)
		if !f.InVersion() { // the script may not read it, as with POSTGRES_PASSWORD: postgres in a compose file
			inConfig = inConfig.ExceptWords()
		}
		found = append(append(found, command.SecretsInCode(f.Text)...), inConfig...)
	}
	return found.Numbered(nil)
}

// secretsInConfig returns the secrets among the values of a config file, which are also judged by their keys.
func secretsInConfig(f sweeps.SourceFile) (found command.Secrets) {
	if !configfile.IsConfigFile(f.Path) || !command.MayNameSecret(f.Text) { // parsing is slow, and a project may have thousands
		return nil
	}
	for key, value := range configfile.Read(f.Path, []byte(f.Text)).Values {
		text, _ := value.(string)
		found = append(found, command.SecretsInValue(key, text)...)
	}
	return found
}

// SourceTextForReader returns stored text of a sweep as the context's user may see it.
func (c *Coordinator) SourceTextForReader(ctx context.Context, sw *sweeps.Sweep, text sweeps.SourceText) sweeps.SourceText {
	if MayReadSecrets(ctx, sw.By) {
		return text
	}
	secrets := append(c.SecretsOf(sw), secretsInCode(text)...).ForSource() // an attempt may have run other code than was sent
	inScripts := secrets.ExceptWords()
	hide := func(f sweeps.SourceFile) string {
		if !configfile.IsConfigFile(f.Path) {
			return inScripts.Hide(f.Text)
		}
		shown := f.Text
		if configfile.IsSweepFile([]byte(shown)) {
			shown = string(spec.RedactSecrets([]byte(shown)))
		}
		return secretsInConfig(f).ForSource().Hide(secrets.Hide(shown))
	}
	text.Files = slices.Clone(text.Files)
	for i, f := range text.Files {
		// Compatibility: needed for data of releases up to a32d2f38.
		if command.IsCredentialsFile(f.Path, []byte(f.Text)) {
			text.Files[i].Text, text.Files[i].Omitted = "", true
		} else if shown := hide(f); shown != f.Text {
			text.Files[i].Text, text.Files[i].Digest = shown, chunk.Digest([]byte(shown))
		}
	}
	return text
}

// TrialForReader returns a trial as the context's user may see it. The commands of its attempts then refer to variables, instead of having
// the values of secrets.
func (c *Coordinator) TrialForReader(ctx context.Context, sw *sweeps.Sweep, t *sweeps.Trial) *sweeps.Trial {
	var secrets command.Secrets
	if t.IsReused() && t.Run != nil { // the command is that of another sweep, which may be gone
		if origin, err := c.store.Sweep(string(t.LatestAttempt().Sweep)); err != nil || !MayReadSecrets(ctx, origin.By) {
			secrets = command.SecretsInRecordedCommand(t.Run.Command)
		}
	}
	if !MayReadSecrets(ctx, sw.By) { // the owner's report lacks the values of env too
		secrets = append(secrets, c.SecretsOf(sw)...)
	}
	hide := func(run *sweeps.Provenance) *sweeps.Provenance {
		if run == nil || len(secrets) == 0 {
			return run
		}
		hidden := *run
		hidden.Command, hidden.Env = secrets.HideInCommand(run.Command), secrets.HideInCommand(run.Env)
		return &hidden
	}
	shown := *t
	shown.Params, shown.Run, shown.Past = secrets.HideInParams(t.Params), hide(t.Run), slices.Clone(t.Past)
	for i, a := range t.Past {
		shown.Past[i].Run = hide(a.Run)
	}
	return &shown
}

// ColumnsWithout is [Coordinator.Columns] without secrets.
func (c *Coordinator) ColumnsWithout(sw *sweeps.Sweep, secrets command.Secrets) ([]*columns.Batch, error) {
	batches, err := c.Columns(string(sw.ID))
	hasSecret := func(b *columns.Batch) bool {
		return secrets.HasNumber() || b.HasText(func(text string) bool { return secrets.Hide(text) != text })
	}
	if err != nil || len(secrets) == 0 || !slices.ContainsFunc(batches, hasSecret) { // building them again would read every record
		return batches, err
	}
	return results.Trials(func(fn func(*sweeps.Trial) bool) error {
		return c.TrialsWithExtras(sw, Extras{Secrets: secrets}, func(t *sweeps.Trial, _ bool) bool { return fn(t) })
	}).ByColumn()
}

// HideInAnnotations returns tags and notes without secrets.
func HideInAnnotations(annotations map[int64]sweeps.Annotation, secrets command.Secrets) map[int64]sweeps.Annotation {
	hidden := make(map[int64]sweeps.Annotation, len(annotations))
	for index, a := range annotations {
		hidden[index] = sweeps.Annotation{Tags: secrets.HideInEach(a.Tags), Note: secrets.Hide(a.Note)}
	}
	return hidden
}

// hideSecretsInError keeps secrets out of an attempt's stored error, which pauses, exclusions and the coordinator's log quote in part.
func (c *Coordinator) hideSecretsInError(sweep sweeps.SweepID, out *sweeps.Outcome) {
	hasError := out.Message != "" && out.Class != sweeps.ClassStopped
	if !hasError && out.Interference == nil {
		return
	}
	sw, err := c.store.Sweep(string(sweep))
	if err != nil { // the outcome is dropped
		return
	}
	secrets := c.SecretsOf(sw).For(command.InOwnersView)
	if hasError {
		out.Message = secrets.Hide(out.Message)
	}
	if seen := out.Interference; seen != nil {
		seen.BindErrors, seen.MemoryErrors = secrets.HideInEach(seen.BindErrors), secrets.HideInEach(seen.MemoryErrors)
	}
}
