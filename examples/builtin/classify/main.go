// Command classify prints the class and the probability of each image file, according to a model of the trainer vit.
package main

import (
	"fmt"
	"log"
	"os"

	"swath/trainer/vit"
)

const usage = `usage: classify DIR IMAGE...

DIR is the output of ` + "`swath checkpoints get SWEEP/best --out DIR`."

func main() {
	log.SetFlags(0)
	log.SetPrefix("error: ")
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, usage)
		os.Exit(2)
	}
	classifier, err := vit.Load(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	exitCode := 0
	for _, path := range os.Args[2:] {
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
