package wire

import (
	pb "swath/proto/swath/v1"
	"swath/sweeps"
)

func gpuToProto(g sweeps.GPU) *pb.Gpu {
	return &pb.Gpu{
		Id: g.ID, Index: int32(g.Index), Model: g.Model, Memory: g.Memory, Busy: g.Busy, Left: g.Left, Exclusive: g.Exclusive,
		Group: g.Group, Alone: g.Alone,
	}
}

func gpuFromProto(g *pb.Gpu) sweeps.GPU {
	return sweeps.GPU{
		ID: g.GetId(), Index: int(g.GetIndex()), Model: g.GetModel(), Memory: g.GetMemory(), Busy: g.GetBusy(),
		Left: g.GetLeft(), Exclusive: g.GetExclusive(), Group: g.GetGroup(), Alone: g.GetAlone(),
	}
}

func shareToProto(s sweeps.GPUShare) *pb.GpuShare {
	return &pb.GpuShare{Gpu: s.GPU, Part: int32(s.Part), Memory: s.Memory, SharedBy: string(s.SharedBy)}
}

func shareFromProto(s *pb.GpuShare) sweeps.GPUShare {
	return sweeps.GPUShare{GPU: s.GetGpu(), Part: int(s.GetPart()), Memory: s.GetMemory(), SharedBy: sweeps.SweepID(s.GetSharedBy())}
}

func footprintToProto(f *sweeps.Footprint) *pb.Footprint {
	if f == nil {
		return nil
	}
	return &pb.Footprint{
		GpuMemory: f.GPUMemory, Memory: f.Memory, Cores: f.Cores, Utilization: f.Utilization, ReadBack: ConvertAll(f.ReadBack, validText), UnwatchedFile: validText(f.UnwatchedFile),
	}
}

func footprintFromProto(p *pb.Footprint) *sweeps.Footprint {
	if p == nil {
		return nil
	}
	return &sweeps.Footprint{GPUMemory: p.GpuMemory, Memory: p.Memory, Cores: p.Cores, Utilization: p.Utilization, ReadBack: p.ReadBack, UnwatchedFile: p.UnwatchedFile}
}

func interferenceToProto(x *sweeps.Interference) *pb.Interference {
	if x == nil {
		return nil
	}
	return &pb.Interference{HadNeighbor: x.HadNeighbor, BindErrors: x.BindErrors, MemoryErrors: x.MemoryErrors, ChosenGpus: x.ChosenGPUs}
}

func interferenceFromProto(p *pb.Interference) *sweeps.Interference {
	if p == nil {
		return nil
	}
	return &sweeps.Interference{HadNeighbor: p.HadNeighbor, BindErrors: p.BindErrors, MemoryErrors: p.MemoryErrors, ChosenGPUs: p.ChosenGpus}
}
