// Command generate writes samples.png and interpolation.png with a generator of the trainer dcgan.
package main

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"

	"swath/trainer/dcgan"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("error: ")
	out := flag.String("out", ".", "the `directory` for the images")
	seed := flag.Int64("seed", 0, "another seed gives other images; with the trial's seed, they equal its artifacts")
	flag.Usage = func() {
		fmt.Fprintln(os.Stderr, "usage: generate [flags] DIR\n\nDIR is the output of `swath checkpoints get SWEEP/best --out DIR`. The flags come before it:")
		flag.PrintDefaults()
	}
	flag.Parse()
	if flag.NArg() != 1 {
		flag.Usage()
		os.Exit(2)
	}
	model, err := dcgan.Load(flag.Arg(0))
	if err != nil {
		log.Fatal(err)
	}
	if err := os.MkdirAll(*out, 0o755); err != nil {
		log.Fatal(err)
	}
	samples, interpolation := filepath.Join(*out, "samples.png"), filepath.Join(*out, "interpolation.png")
	if err := errors.Join(model.WriteSamples(samples, uint64(*seed)), model.WriteInterpolation(interpolation, uint64(*seed))); err != nil {
		log.Fatal(err)
	}
	fmt.Println(samples)
	fmt.Println(interpolation)
}
