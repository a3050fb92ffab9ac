package api

import (
	"context"
	"slices"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"swath/coordinator"
	pb "swath/proto/swath/v1"
	"swath/proto/wire"
	"swath/sweeps"
	"swath/sweeps/command"
	"swath/sweeps/spec"
)

// The interceptor hides the secrets of the sweeps that a request names in all its answers, so a new method or field cannot forget to.
// A method that lists all sweeps calls withoutSecrets for each.

// withReader is withCallingUser. A caller may ask for answers without secrets, even its own.
func withReader(ctx context.Context, method string) context.Context {
	if wire.WantsNoSecrets(ctx) && allowedRoles[method]&Viewer != 0 {
		return coordinator.ForSharing(withCallingUser(ctx))
	}
	return withCallingUser(ctx)
}

// secretFilter hides secrets in the answers of one call.
type secretFilter struct {
	c      *coordinator.Coordinator
	sweeps []*sweeps.Sweep // whose secrets the caller must not get
}

// addSweepsOf finds the sweeps that a request names. The method reports those that do not exist.
func (f *secretFilter) addSweepsOf(ctx context.Context, request any) {
	if coordinator.MayReadSecrets(ctx, "") { // an admin
		return
	}
	var names, trials []string
	if r, has := request.(interface{ GetSweep() string }); has && r.GetSweep() != "" {
		names = append(names, r.GetSweep())
	}
	if r, has := request.(interface{ GetSweeps() []string }); has {
		names = append(names, r.GetSweeps()...)
	}
	if r, has := request.(interface{ GetTrial() string }); has && names == nil && r.GetTrial() != "" {
		trials = []string{r.GetTrial()}
	}
	if r, has := request.(interface{ GetTrials() []string }); has {
		trials = r.GetTrials()
	}
	for _, trial := range trials {
		if name, _, hasIndex := strings.Cut(trial, "/"); hasIndex {
			names = append(names, name)
		} else if t, err := f.c.FindTrial(trial); err == nil {
			names = append(names, string(t.Sweep))
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if sw, err := f.c.SweepRecord(sweeps.SweepID(name)); err == nil && !coordinator.MayReadSecrets(ctx, sw.By) {
			f.sweeps = append(f.sweeps, sw)
		}
	}
}

func (f *secretFilter) secrets(ctx context.Context) (all command.Secrets) {
	for i, sw := range f.sweeps {
		if current, err := f.c.SweepRecord(sw.ID); err == nil { // an edit may have added secrets since the call began
			f.sweeps[i] = current
		}
		all = append(all, f.c.SecretsToHide(ctx, f.sweeps[i])...)
	}
	return all
}

func (f *secretFilter) hideInAnswer(ctx context.Context, answer any) any {
	if r, has := answer.(interface{ GetSweep() *pb.Sweep }); has && r.GetSweep() != nil && len(f.sweeps) > 0 {
		r.GetSweep().Written, r.GetSweep().Basis = nil, "" // a digest would confirm a guessed value
	}
	if m, is := answer.(proto.Message); is {
		return withoutSecrets(m, f.secrets(ctx))
	}
	return answer
}

func (f *secretFilter) hideInError(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	return status.ErrorProto(withoutSecrets(status.Convert(err).Proto(), f.secrets(ctx)))
}

// filteredStream is a stream whose answers pass a secretFilter.
type filteredStream struct {
	grpc.ServerStream
	ctx    context.Context
	filter *secretFilter
}

// Context is part of gRPC's interface.
func (s filteredStream) Context() context.Context { return s.ctx }

// RecvMsg is part of gRPC's interface.
func (s filteredStream) RecvMsg(m any) error {
	err := s.ServerStream.RecvMsg(m)
	if err == nil {
		s.filter.addSweepsOf(s.ctx, m)
	}
	return err
}

// SendMsg is part of gRPC's interface.
func (s filteredStream) SendMsg(m any) error {
	return s.ServerStream.SendMsg(s.filter.hideInAnswer(s.ctx, m))
}

// withoutSecrets returns a copy of a message, because it may share its lists with cached records.
func withoutSecrets[M proto.Message](m M, secrets command.Secrets) M {
	if len(secrets) > 0 {
		m = proto.CloneOf(m)
		hideInMessage(m.ProtoReflect(), secrets)
	}
	return m
}

func hideInMessage(m protoreflect.Message, secrets command.Secrets) {
	m.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		switch {
		case field.Message() != nil && field.Message().Name() == "SourceText": // the coordinator has hidden its secrets, and renewed its digests
		case field.IsMap(): // of metrics or labels
		case field.IsList():
			for list, i := value.List(), 0; i < list.Len(); i++ {
				list.Set(i, hideInValue(field, list.Get(i), secrets))
			}
		default:
			m.Set(field, hideInValue(field, value, secrets))
		}
		return true
	})
}

// hideInValue leaves other bytes than sweep files and JSON alone. The coordinator hides secrets in columns, logs and files when it reads them.
func hideInValue(field protoreflect.FieldDescriptor, value protoreflect.Value, secrets command.Secrets) protoreflect.Value {
	switch kind := field.Kind(); {
	case kind == protoreflect.MessageKind:
		hideInMessage(value.Message(), secrets)
	case kind == protoreflect.StringKind:
		return protoreflect.ValueOfString(secrets.HideInAnswer(value.String()))
	case kind == protoreflect.BytesKind && field.Name() == "source":
		return protoreflect.ValueOfBytes(spec.RedactSecretsOf(value.Bytes(), secrets))
	case kind == protoreflect.BytesKind && strings.HasSuffix(string(field.Name()), "_json"):
		return protoreflect.ValueOfBytes(secrets.For(command.InResults).HideInJSON(value.Bytes()))
	}
	return value
}
