// Command kernel writes the assembly of package kernel, with avo (https://github.com/mmcloughlin/avo). It is a module
// of its own, so that swath itself does not depend on avo; `go generate ./trainer/nn/kernel` runs it. Its output is
// committed and reproducible.
//
// Each kernel is described once, for a vector width, and emitted twice: for AVX-512 (F, VL, DQ, BW) and for AVX2
// with FMA3 and BMI2.
package main

import (
	"flag"
	"log"

	. "github.com/mmcloughlin/avo/build"

	"swath/trainer/nn/gen/isa"
)

// set is an instruction set, with the micro-kernel's tile.
type set struct {
	*isa.Set
	rows int // height of the micro-kernel's tile
	vecs int // its width in vectors

	// embed is the number of rows of the tile in which each multiply-add reads its element of A from memory itself. In the
	// other rows one instruction reads it for all multiply-adds of the row. embedNarrow is the same for narrower tiles.
	// Embedding saves instructions and costs reads. Instructions are scarce if the core's other hardware thread is busy, as
	// on a shared machine.
	embed, embedNarrow int

	// narrow has the heights of the tiles of an attention head's products, by their width in vectors. The first is the
	// highest that fits the registers, and the others are for the rows left over.
	narrow [][]int
}

// The tiles are the largest that fit the registers beside a row of B and two elements of A: 9·3+3+2 = 32 and
// 6·2+2+2 = 16.
var (
	avx512 = &set{Set: isa.AVX512, rows: 9, vecs: 3, embed: 5, embedNarrow: 9, narrow: [][]int{{13, 5, 1}, {13, 5, 1}, {9, 5, 1}, {5, 1}, {5, 1}}}
	avx2   = &set{Set: isa.AVX2, rows: 6, vecs: 2, narrow: [][]int{{13, 5, 1}, {6, 5, 1}}}
)

func main() {
	what := flag.String("kernels", "", "which kernels to write: gemm, vector, attention or amx")
	flag.Parse()
	ConstraintExpr("amd64")
	sets := []*set{avx512, avx2}
	switch *what {
	case "gemm":
		for _, i := range sets {
			for nv := i.vecs; nv > 0; nv-- {
				i.gemm(nv)
			}
			i.packRows("packA", i.rows)
			i.packRows("packB", i.vecs*i.Lanes)
			i.packBlocks()
			i.packCols()
			i.peak()
		}
	case "vector":
		for _, i := range sets {
			i.vectors()
			i.rowwise()
		}
	case "attention":
		for _, i := range sets {
			i.attention()
		}
	case "amx":
		avx512.amx()
	default:
		log.Fatalf("-kernels %q: want gemm, vector, attention or amx", *what)
	}
	Generate()
}
