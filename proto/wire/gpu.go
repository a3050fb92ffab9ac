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
	return &pb.GpuShare{Gpu: s.GPU, Part: int32(s.Part), Memory: s.Memory}
}

func shareFromProto(s *pb.GpuShare) sweeps.GPUShare {
	return sweeps.GPUShare{GPU: s.GetGpu(), Part: int(s.GetPart()), Memory: s.GetMemory()}
}
