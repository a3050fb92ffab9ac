package wire

import (
	"google.golang.org/protobuf/types/known/durationpb"

	pb "swath/proto/swath/v1"
	"swath/sweeps"
)

func modelUseToProto(u *sweeps.ModelUse) *pb.ModelUse {
	if u == nil {
		return nil
	}
	takeovers := ConvertAll(u.Takeovers, func(t sweeps.Takeover) *pb.Takeover {
		return &pb.Takeover{Path: t.Path, Entry: t.Entry, Age: durationpb.New(t.Age), PredatesSweep: t.PredatesSweep, Skip: t.IsSkip, Pickle: t.IsPickle, Searched: t.WasSearched}
	})
	return &pb.ModelUse{
		Shared: u.Shared, Loaded: u.Loaded, ReadBack: u.ReadBack, Takeovers: takeovers, Inputs: u.Inputs, Incomplete: u.IsIncomplete, FirstStep: u.FirstStep,
		Obstacle: validText(u.Obstacle), UsesCheckpoints: u.UsesCheckpoints, OnNetworkDisk: u.OnNetworkDisk,
	}
}

func modelUseFromProto(p *pb.ModelUse) *sweeps.ModelUse {
	if p == nil {
		return nil
	}
	takeovers := ConvertAll(p.Takeovers, func(t *pb.Takeover) sweeps.Takeover {
		return sweeps.Takeover{
			Path: t.GetPath(), Entry: t.GetEntry(), Age: t.GetAge().AsDuration(), PredatesSweep: t.GetPredatesSweep(), IsSkip: t.GetSkip(), IsPickle: t.GetPickle(),
			WasSearched: t.GetSearched(),
		}
	})
	return &sweeps.ModelUse{
		Shared: p.Shared, Loaded: p.Loaded, ReadBack: p.ReadBack, Takeovers: takeovers, Inputs: p.Inputs, IsIncomplete: p.Incomplete, FirstStep: p.FirstStep,
		Obstacle: p.Obstacle, UsesCheckpoints: p.UsesCheckpoints, OnNetworkDisk: p.OnNetworkDisk,
	}
}
