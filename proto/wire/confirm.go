package wire

import (
	"context"
	"errors"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"swath/sweeps"
)

// confirmKey is the metadata of calls whose user wants to confirm changes of other users' sweeps. The coordinator answers such a call with
// ErrNotOwner. Programs that do not know this change every sweep at once.
const confirmKey = "swath-confirm"

type confirmerKey struct{}

// WithConfirmation returns a context for the calls of a user. Before a call changes the sweep of another user, confirm gets an
// error that names the sweep and the user. Nothing is changed if confirm returns an error.
func WithConfirmation(ctx context.Context, confirm func(error) error) context.Context {
	return context.WithValue(ctx, confirmerKey{}, confirm)
}

// confirmationInterceptor is the interceptor that does what [WithConfirmation] says.
func confirmationInterceptor(ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, call grpc.UnaryInvoker, opts ...grpc.CallOption) error {
	confirm, ok := ctx.Value(confirmerKey{}).(func(error) error)
	if !ok {
		return call(ctx, method, req, reply, conn, opts...)
	}
	err := call(metadata.AppendToOutgoingContext(ctx, confirmKey, "yes"), method, req, reply, conn, opts...)
	if known := ErrorFromStatus(err); errors.Is(known, sweeps.ErrNotOwner) {
		if err = confirm(known); err == nil {
			err = call(ctx, method, req, reply, conn, opts...)
		}
	}
	return err
}

// WantsToConfirm reports whether the user behind a call wants to confirm changes of other users' sweeps.
func WantsToConfirm(ctx context.Context) bool {
	return len(metadata.ValueFromIncomingContext(ctx, confirmKey)) > 0
}
