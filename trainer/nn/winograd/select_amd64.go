package winograd

// assembly has the implementations in assembly, each by the name of its kernel set.
var assembly = map[string]*set{
	"avx512": {
		small: transforms{
			fromPatch: fromPatch2AVX512, fromBlock: fromBlock2AVX512, fromFilter: fromBlock2AVX512,
			toPatch: toPatch2AVX512, toBlock: toBlock2AVX512, toFilter: toBlock2AVX512,
		},
		medium: transforms{
			fromPatch: fromPatch4AVX512, fromBlock: fromBlock3AVX512, fromFilter: fromFilter3AVX512,
			toPatch: toPatch3AVX512, toBlock: toBlock3AVX512, toFilter: toFilter3AVX512,
		},
		large: transforms{
			fromPatch: fromPatch4AVX512, fromBlock: fromBlock4AVX512, fromFilter: fromFilter4AVX512,
			toPatch: toPatch4AVX512, toBlock: toBlock4AVX512, toFilter: toFilter4AVX512,
		},
	},
	"avx2": {
		small: transforms{
			fromPatch: fromPatch2AVX2, fromBlock: fromBlock2AVX2, fromFilter: fromBlock2AVX2,
			toPatch: toPatch2AVX2, toBlock: toBlock2AVX2, toFilter: toBlock2AVX2,
		},
		medium: transforms{
			fromPatch: fromPatch4AVX2, fromBlock: fromBlock3AVX2, fromFilter: fromFilter3AVX2,
			toPatch: toPatch3AVX2, toBlock: toBlock3AVX2, toFilter: toFilter3AVX2,
		},
		large: transforms{
			fromPatch: fromPatch4AVX2, fromBlock: fromBlock4AVX2, fromFilter: fromFilter4AVX2,
			toPatch: toPatch4AVX2, toBlock: toBlock4AVX2, toFilter: toFilter4AVX2,
		},
	},
}
