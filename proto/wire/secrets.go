package wire

import (
	"context"

	"google.golang.org/grpc/metadata"
)

// noSecretsKey is the metadata of calls whose answers become a file for others.
const noSecretsKey = "swath-no-secrets" //nolint:gosec // it is no credential

// WithoutSecrets returns a context for queries in whose answers the coordinator hides secrets, even from their owner.
func WithoutSecrets(ctx context.Context) context.Context {
	return metadata.AppendToOutgoingContext(ctx, noSecretsKey, "yes")
}

// WantsNoSecrets reports whether a call has a context from [WithoutSecrets].
func WantsNoSecrets(ctx context.Context) bool {
	return len(metadata.ValueFromIncomingContext(ctx, noSecretsKey)) > 0
}
