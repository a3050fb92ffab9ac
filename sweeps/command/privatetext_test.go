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
		if _, leftOutFor := secrets.HideInContent(weights); leftOutFor != "" {
			t.Errorf("the weights of seed %d are left out", seed)
		}
	}
	for _, pickle := range []string{"\x80\x02X\t\x00\x00\x00Qq7Zr1Tt5q\x05", "\x80\x04\x8c%hf_aB3xaB3xaB3xaB3xaB3xaB3xaB3xaB3xZq\x94"} {
		if _, leftOutFor := secrets.HideInContent([]byte(pickle)); leftOutFor == "" {
			t.Errorf("%q stays", pickle)
		}
	}
}

func TestAModelsFilesKeepOrdinaryValues(t *testing.T) {
	const commit = "607a30d783dfa663caf39e06633721c8d4cfcd7e"
	secrets := SecretsOf(map[string]string{
		"OPENAI_API_KEY": "EMPTY", "DB_PASSWORD": "password", "PIN_PASS": "1234", "REV": commit, "BASE": "/hub/gpt2/snapshots/" + commit, "MODEL": "EfficientNetV2B0",
	}).WithForms()
	for _, content := range []string{
		`{"key": 2, "EMPTY": 3, "password": 4, "ing": 1234}`, "1234,1\n", "\x80\x0apassword\x15", "run 3fa85f64c0de1234…",
		"\x00" + `{"revision": "` + commit + `"}`, `{"base": "/hub/gpt2/snapshots/` + commit + `", "arch": "EfficientNetV2B0"}`,
	} {
		if shown, leftOutFor := secrets.HideInContent([]byte(content)); string(shown) != content {
			t.Errorf("%q becomes %q (%s)", content, shown, leftOutFor)
		}
	}
	for _, content := range []string{`["t", "--db_password", "password"]`, "\x80\x02X\x08\x00\x00\x00pin_passq\x05X\x04\x00\x00\x001234q\x06"} {
		if shown, _ := secrets.HideInContent([]byte(content)); string(shown) == content {
			t.Errorf("%q stays", content)
		}
	}
	const want = `{"OPENAI_API_KEY": "(left out)", "pw": "(left out)", "pin_pass": (left out)}`
	if shown, _ := secrets.HideInContent([]byte(`{"OPENAI_API_KEY": "EMPTY", "pw": "password", "pin_pass": 1234}`)); string(shown) != want {
		t.Errorf("the arguments become %s", shown)
	}
}
