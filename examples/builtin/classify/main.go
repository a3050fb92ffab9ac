// Command classify prints the class and the probability of each image file, according to a model of the trainer vit.
package main

import (
	"flag"
	"fmt"
	"log"
	"os"

	"swath/trainer/vit"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("error: ")
	flag.Usage = func() {
		fmt.Fprintln(os.Stderr, "usage: classify DIR IMAGE...\n\nDIR is the output of `swath checkpoints get SWEEP/best --out DIR`.")
	}
	flag.Parse()
	if flag.NArg() < 2 {
		flag.Usage()
		os.Exit(2)
	}
	classifier, err := vit.Load(flag.Arg(0))
	if err != nil {
		log.Fatal(err)
	}
	exitCode := 0
	for _, path := range flag.Args()[1:] {
		class, probability, err := classifier.Classify(path)
		if err != nil {
			log.Print(err)
			exitCode = 1
			continue
		}
		fmt.Printf("%s\t%s\t%.4f\n", path, class, probability)
	}
	os.Exit(exitCode)
}
