// Package datasplit has the words by which programs name their training, validation and test data.
package datasplit

import (
	"iter"
	"maps"
	"strings"
)

// Split is a part of a dataset.
type Split int

// The splits.
const (
	None Split = iota
	Train
	Validation
	Test
)

// forms maps each spelling to its short form. val, eval and dev stay distinct, because a program may print several of them.
var forms = map[string]string{
	"train": "train", "training": "train", "tr": "train",
	"val": "val", "va": "val", "vali": "val", "valid": "val", "validation": "val", "validating": "val",
	"eval": "eval", "evaluation": "eval", "evaluating": "eval", "dev": "dev",
	"test": "test", "te": "test", "testing": "test",
	// in other languages
	"treino": "train", "treinamento": "train", "entrenamiento": "train", "entraînement": "train", "apprentissage": "train", "addestramento": "train",
	"обучение": "train", "训练": "train", "学習": "train", "訓練": "train",
	"teste": "test", "prueba": "test", "тест": "test", "测试": "test", "測試": "test", "テスト": "test",
	"validação": "val", "validación": "val", "validierung": "val", "валидация": "val", "验证": "val", "驗證": "val", "検証": "val",
}

// Spellings returns each word for a split, in lowercase, with its short form.
func Spellings() iter.Seq2[string, string] { return maps.All(forms) }

// Of returns the split that a word names, regardless of case.
func Of(word string) Split {
	switch forms[strings.ToLower(word)] {
	case "":
		return None
	case "train":
		return Train
	case "test":
		return Test
	}
	return Validation
}
