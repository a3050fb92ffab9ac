package wire

import (
	"slices"
	"strings"

	pb "swath/proto/swath/v1"
	"swath/sweeps"
)

func warningToProto(w sweeps.Warning) *pb.Warning {
	return &pb.Warning{Kind: string(w.Kind), Index: w.Trial, Problem: validText(w.Problem), Fix: validText(w.Fix), Others: w.Others, Truncated: w.Truncated}
}

// validText repairs a message that names a file in another encoding. gRPC would refuse it, and the worker would repeat it forever.
func validText(text string) string { return strings.ToValidUTF8(text, "?") }

func warningFromProto(p *pb.Warning) sweeps.Warning {
	return sweeps.Warning{
		Kind: sweeps.WarningKind(p.GetKind()), Trial: p.GetIndex(), Problem: p.GetProblem(), Fix: p.GetFix(),
		Others: p.GetOthers(), Truncated: p.GetTruncated(),
	}
}

// legacyWarningsToProto converts the warnings that released versions can show, and newerWarningsToProto the others.
// Compatibility: needed for releases up to 1d76eb96.
func legacyWarningsToProto(list sweeps.Warnings) []*pb.Warning {
	return ConvertAll(list.Where(sweeps.WarningKind.IsPredicate), warningToProto)
}

func newerWarningsToProto(list sweeps.Warnings) []*pb.Warning {
	return ConvertAll(list.Where(func(k sweeps.WarningKind) bool { return !k.IsPredicate() }), warningToProto)
}

// AddWarnings adds the warnings of a status to its sweep, also in the form that released clients read.
func AddWarnings(p *pb.Sweep, list sweeps.Warnings) {
	// Compatibility: needed for releases up to 1d76eb96.
	if len(list) > 0 {
		p.Warnings = legacyWarningsToProto(list)
	}
	p.AllWarnings = &pb.WarningList{Warnings: ConvertAll(list, warningToProto)}
}

// allWarningsFromProto returns the warnings of a status. A released coordinator sends only some of them with a kind, and the others as notes.
func allWarningsFromProto(p *pb.Sweep, sw *sweeps.Sweep, notes []string) sweeps.Warnings {
	if p.GetAllWarnings() != nil {
		return ConvertAll(p.GetAllWarnings().GetWarnings(), warningFromProto)
	}
	// Compatibility: needed for releases up to 1d76eb96.
	list := sw.RecordedWarnings()
	for _, note := range notes {
		if !slices.ContainsFunc(list, func(w sweeps.Warning) bool { return strings.Contains(note, w.Problem) }) {
			list.Add(sweeps.NewWarning(sweeps.WarnOther, note))
		}
	}
	return list
}
