// Command generate writes samples.png and interpolation.png with a generator of the trainer dcgan.
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strconv"

	"swath/trainer/dcgan"
)

const usage = `usage: generate DIR OUTDIR [SEED]

DIR is the output of ` + "`swath checkpoints get SWEEP/best --out DIR`." + `
Another SEED, which is an integer, gives other images. The default is the trial's seed.`

func main() {
	log.SetFlags(0)
	log.SetPrefix("error: ")
	if len(os.Args) != 3 && len(os.Args) != 4 {
		fmt.Fprintln(os.Stderr, usage)
		os.Exit(2)
	}
	model, err := dcgan.Load(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	seed := model.Config.Seed
	if len(os.Args) == 4 {
		number, err := strconv.ParseInt(os.Args[3], 10, 64)
		if err != nil {
			log.Fatalf("the seed %q is not an integer", os.Args[3])
		}
		seed = uint64(number)
	}

	out := os.Args[2]
	if err := os.MkdirAll(out, 0o755); err != nil {
		log.Fatal(err)
	}
	samples, interpolation := filepath.Join(out, "samples.png"), filepath.Join(out, "interpolation.png")
	if err := errors.Join(model.WriteSamples(samples, seed), model.WriteInterpolation(interpolation, seed)); err != nil {
		log.Fatal(err)
	}
	fmt.Println(samples)
	fmt.Println(interpolation)
}
