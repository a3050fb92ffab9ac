package coordinator

import (
	"context"
	"slices"

	"swath/sweeps"
	"swath/sweeps/spec"
)

// mayReadSecrets reports whether the context's user is an admin, or owns the sweep. A viewer owns none, whatever name it has chosen.
func mayReadSecrets(ctx context.Context, sw *sweeps.Sweep) bool {
	u := userOf(ctx)
	isOwner := sw.By != "" && sw.By == u.name && u.role != sweeps.RoleViewer
	return isOwner || u.role == sweeps.RoleAdmin || u.role == sweeps.RoleOwner
}

// TrialForReader returns a trial as the context's user may see it: unless that is the sweep's owner or an admin, the commands of its attempts
// refer to secret variables instead of having their values.
func TrialForReader(ctx context.Context, sw *sweeps.Sweep, t *sweeps.Trial) *sweeps.Trial {
	if mayReadSecrets(ctx, sw) {
		return t
	}
	secrets := spec.SecretsIn(sw.Source)
	for _, v := range sw.Versions {
		secrets = append(secrets, spec.SecretsIn(v.Source)...)
	}
	hide := func(run *sweeps.Provenance) *sweeps.Provenance {
		if run == nil {
			return nil
		}
		hidden := *run
		hidden.Command, hidden.Env = secrets.HideInCommand(run.Command), secrets.HideInCommand(run.Env)
		return &hidden
	}
	shown := *t
	shown.Run, shown.Past = hide(t.Run), slices.Clone(t.Past)
	for i, a := range t.Past {
		shown.Past[i].Run = hide(a.Run)
	}
	return &shown
}
