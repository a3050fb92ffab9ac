package kernel

import "golang.org/x/sys/cpu"

var (
	setAVX512, setAVX2 set
	// sets has the kernel sets of this machine, the fastest first.
	sets []*set
)

func init() {
	tAVX512 := newTileAVX512()
	fusedAVX512 := &fusedAttention{lanes: 16, packCols: packColsAVX512, widths: []fusedWidth{
		{[]narrowTile{{13, narrow13x1AVX512}, {5, narrow5x1AVX512}, {1, narrow1x1AVX512}}, softmaxColumns1AVX512, softmaxColumnsGrad1AVX512},
		{[]narrowTile{{13, narrow13x2AVX512}, {5, narrow5x2AVX512}, {1, narrow1x2AVX512}}, softmaxColumns2AVX512, softmaxColumnsGrad2AVX512},
		{[]narrowTile{{9, narrow9x3AVX512}, {5, narrow5x3AVX512}, {1, narrow1x3AVX512}}, softmaxColumns3AVX512, softmaxColumnsGrad3AVX512},
		{[]narrowTile{{5, narrow5x4AVX512}, {1, narrow1x4AVX512}}, softmaxColumns4AVX512, softmaxColumnsGrad4AVX512},
		{[]narrowTile{{5, narrow5x5AVX512}, {1, narrow1x5AVX512}}, softmaxColumns5AVX512, softmaxColumnsGrad5AVX512},
	}}
	setAVX512 = set{
		name: "avx512",
		gemm: tAVX512.gemm, packUnit: tAVX512.nr, packedLen: tAVX512.packedLen, packB: tAVX512.packRows, gemmPacked: tAVX512.gemmPacked,
		adamProduct: tAVX512.tryAdamInStrips,
		exp:         expAVX512, tanh: tanhAVX512, gelu: geluAVX512, expSum: expSumAVX512, max: maxAVX512,
		add: addAVX512, mul: mulAVX512, axpy: axpyAVX512, scale: scaleAVX512, sum: sumAVX512, dot: dotAVX512, adam: adamAVX512,
		softmaxGrad: softmaxGradAVX512, dropout: dropoutAVX512,
		biasGELU: biasGELUAVX512, squares: squaresAVX512, normalize: normalizeAVX512, normSums: normSumsAVX512, normGrad: normGradAVX512,
		attention: fusedAVX512.attention, attentionGrad: fusedAVX512.attentionGrad,
		peak: peakAVX512, peakFLOPs: 12 * 16 * 2,
	}
	tAVX2 := newTileAVX2()
	fusedAVX2 := &fusedAttention{lanes: 8, packCols: packColsAVX2, widths: []fusedWidth{
		{[]narrowTile{{13, narrow13x1AVX2}, {5, narrow5x1AVX2}, {1, narrow1x1AVX2}}, softmaxColumns1AVX2, softmaxColumnsGrad1AVX2},
		{[]narrowTile{{6, narrow6x2AVX2}, {5, narrow5x2AVX2}, {1, narrow1x2AVX2}}, softmaxColumns2AVX2, softmaxColumnsGrad2AVX2},
	}}
	setAVX2 = set{
		name: "avx2",
		gemm: tAVX2.gemm, packUnit: tAVX2.nr, packedLen: tAVX2.packedLen, packB: tAVX2.packRows, gemmPacked: tAVX2.gemmPacked,
		adamProduct: tAVX2.tryAdamInStrips,
		exp:         expAVX2, tanh: tanhAVX2, gelu: geluAVX2, expSum: expSumAVX2, max: maxAVX2,
		add: addAVX2, mul: mulAVX2, axpy: axpyAVX2, scale: scaleAVX2, sum: sumAVX2, dot: dotAVX2, adam: adamAVX2,
		softmaxGrad: softmaxGradAVX2, dropout: dropoutAVX2,
		biasGELU: biasGELUAVX2, squares: squaresAVX2, normalize: normalizeAVX2, normSums: normSumsAVX2, normGrad: normGradAVX2,
		attention: narrowAttention{fusedAVX2}.attention, attentionGrad: narrowAttention{fusedAVX2}.attentionGrad,
		peak: peakAVX2, peakFLOPs: 12 * 8 * 2,
	}
	x := &cpu.X86
	if x.HasAVX512F && x.HasAVX512VL && x.HasAVX512DQ && x.HasAVX512BW && x.HasBMI2 {
		sets = append(sets, &setAVX512)
	}
	if x.HasAVX2 && x.HasFMA && x.HasBMI2 {
		sets = append(sets, &setAVX2)
	}
	sets = append(sets, &portable)
	selectInitialSet()
}

func newTileAVX2() *tile {
	return &tile{
		set: &setAVX2, mr: 6, nr: 16, lanes: 8, stripSize: 48 << 10,
		kernels: []microKernel{gemm6x8AVX2, gemm6x16AVX2},
		packA:   packAAVX2, packB: packBAVX2, packBlocks: packBlocksAVX2, packCols: packColsAVX2,
	}
}

func newTileAVX512() *tile {
	return &tile{
		set: &setAVX512, mr: 9, nr: 48, lanes: 16, stripSize: 100 << 10, roundsAsPanels: true,
		kernels: []microKernel{gemm9x16AVX512, gemm9x32AVX512, gemm9x48AVX512},
		packA:   packAAVX512, packB: packBAVX512, packBlocks: packBlocksAVX512, packCols: packColsAVX512,
	}
}
