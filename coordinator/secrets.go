package coordinator

import (
	"context"
	"slices"

	"swath/sweeps"
	"swath/sweeps/spec"
)

type readerKey struct{}

// WithReader returns a context for answers to a member. Without it, the commands of trials are returned without secrets.
func WithReader(ctx context.Context, m sweeps.Member) context.Context {
	return context.WithValue(ctx, readerKey{}, m)
}

// mayReadSecrets reports whether the reader is an admin, or owns the sweep. A viewer owns none, whatever name it has chosen.
func mayReadSecrets(ctx context.Context, sw *sweeps.Sweep) bool {
	m, _ := ctx.Value(readerKey{}).(sweeps.Member)
	isOwner := sw.By != "" && sw.By == m.Name && m.Role != sweeps.RoleViewer
	return isOwner || m.Role == sweeps.RoleAdmin || m.Role == sweeps.RoleOwner
}

// TrialForReader returns a trial as the context's reader may see it: unless that is the sweep's owner or an admin, the commands of its attempts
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
