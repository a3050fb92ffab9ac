package wire

import (
	"context"

	pb "swath/proto/swath/v1"
	"swath/sweeps"
)

// SourceTextToProto converts the source text of a sweep.
func SourceTextToProto(s sweeps.SourceText) *pb.SourceText {
	if s.Version == "" {
		return nil
	}
	return &pb.SourceText{Version: s.Version, Files: Each(s.Files, func(f sweeps.SourceFile) *pb.SourceFile {
		return &pb.SourceFile{Path: f.Path, Digest: f.Digest, Omitted: f.Omitted, Text: f.Text}
	})}
}

// SourceTextFromProto is the inverse of SourceTextToProto.
func SourceTextFromProto(p *pb.SourceText) sweeps.SourceText {
	return sweeps.SourceText{Version: p.GetVersion(), Files: Each(p.GetFiles(), func(f *pb.SourceFile) sweeps.SourceFile {
		return sweeps.SourceFile{Path: f.GetPath(), Digest: f.GetDigest(), Omitted: f.GetOmitted(), Text: f.GetText()}
	})}
}

// SourceText returns the source text of a sweep; the zero value if it stores none. Viewers may not read it.
func (c *Client) SourceText(ctx context.Context, id sweeps.SweepID) (sweeps.SourceText, error) {
	r, err := c.code.GetSourceText(ctx, &pb.GetSourceTextRequest{Sweep: string(id)})
	if err != nil {
		return sweeps.SourceText{}, c.explain(err)
	}
	return SourceTextFromProto(r.GetText()), nil
}
