package command

import (
	"math/rand/v2"
	"testing"
)

func TestNamesDoNotLookRandom(t *testing.T) {
	for _, name := range []string{
		"bert-base-uncased", "meta-llama/Llama-3.1-8B-Instruct", "Qwen/Qwen2.5-0.5B-Instruct", "ResNet50v2", "GPT2LMHeadModel", "imagenet2012",
		"Wav2Vec2ForSequenceClassification", "Qwen2VLForConditionalGeneration", "torch==2.1.0+cu121", "efficientnet_b0", "resnext101_32x8d",
		"expandable_segments:True", "2026-12-22_resnet50", "/scratch/tmp8x7Ya2bc/data", "convnextv2_base", "<|endoftext|>",
		"XLMRobertaForMaskedLM", "RandomForestClassifier", "instancesegmentation", "batchnormalization",
	} {
		if looksRandom(name) {
			t.Errorf("%s looks random", name)
		}
	}
}

func TestKeysLookRandom(t *testing.T) {
	const lower, upper, digits = "abcdefghijklmnopqrstuvwxyz", "ABCDEFGHIJKLMNOPQRSTUVWXYZ", "0123456789"
	random := rand.New(rand.NewPCG(1, 2))
	for _, c := range []struct {
		alphabet       string
		length, missed int // in a thousand
	}{
		{digits + "abcdef", 32, 0}, {lower + upper + digits, 20, 5}, {lower + upper + digits + "+/", 40, 0}, {lower + upper + digits + "-_", 22, 50},
		{upper + "234567", 26, 30}, {lower + digits, 24, 20}, {lower + upper + digits + "!@#$%^&*", 12, 70}, {lower + upper, 24, 30},
	} {
		missed := 0
		for range 1000 {
			key := make([]byte, c.length)
			for i := range key {
				key[i] = c.alphabet[random.IntN(len(c.alphabet))]
			}
			if !looksRandom(string(key)) {
				missed++
			}
		}
		if missed > c.missed {
			t.Errorf("%d keys of %d characters from %s do not look random", missed, c.length, c.alphabet)
		}
	}
}

func TestWeightsAreNotLeftOut(t *testing.T) {
	secrets := SecretsOf(map[string]string{"DB_PASS": "abcd", "ID": "Qq7Zr1Tt5"}).WithForms()
	weights := make([]byte, maxFilteredBinaryFile)
	for seed := range byte(8) {
		_, _ = rand.NewChaCha8([32]byte{seed}).Read(weights)
		if _, mustBeLeftOut := secrets.HideInContent(weights); mustBeLeftOut {
			t.Errorf("the weights of seed %d are left out", seed)
		}
	}
	for _, pickle := range []string{"\x80\x02X\t\x00\x00\x00Qq7Zr1Tt5q\x05", "\x80\x04\x8c%hf_aB3xaB3xaB3xaB3xaB3xaB3xaB3xaB3xZq\x94"} {
		if _, mustBeLeftOut := secrets.HideInContent([]byte(pickle)); !mustBeLeftOut {
			t.Errorf("%q stays", pickle)
		}
	}
}
