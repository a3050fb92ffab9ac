package scrape

import (
	"regexp"
	"strings"
	"unicode/utf8"
)

// Chinese and Japanese have no spaces between words, and their own punctuation. A line is rewritten with both, so that the rules for
// other languages apply: 验证集准确率为0.9 becomes 验证 准确率 : 0.9.

// hasCJK reports whether a text has such characters. It is fast, because it runs for every line with a metric.
func hasCJK(text string) bool {
	for i := range len(text) {
		if c := text[i]; c >= 0xe3 && (c <= 0xe9 || c == 0xef) {
			return true
		}
	}
	return false
}

func isCJK(r rune) bool { return (0x3000 <= r && r <= 0x9fff) || (0xff00 <= r && r <= 0xffef) }

var (
	// cjkPhase matches a data split at the beginning of a text, with the words for "set" and "of" behind it.
	cjkPhase = regexp.MustCompile(`^(训练|訓練|学習|验证|驗證|検証|测试|測試|テスト)(?:集|数据|データ|セット)?(?:上的|上|的|での|の)?`)
	// cjkCopula matches a word for "is" before a number.
	cjkCopula = regexp.MustCompile(`^(?:为|為|是|达到|は|が)(?:[:：]| *([-+.\d]))`)
	cjkMarks  = map[rune]string{'：': ": ", '＝': "=", '，': ", ", '、': ", ", '；': "; ", '。': "; ", '％': "%", '（': " (", '）': ")", '【': " [", '】': "] ", '　': " "}
)

// separateCJKWords returns a line with spaces around the metrics' names, around data splits, and between scripts.
func (s *Scanner) separateCJKWords(line string) string {
	var b []byte
	followsWord := false
	for line != "" {
		r, size := utf8.DecodeRuneInString(line)
		text := line[:size]
		isWord := false
		if name := s.cjkNameAt(line); name != "" {
			text = name
			size = len(name)
			isWord = true
		} else if isCJK(r) {
			if mark, is := cjkMarks[r]; is {
				text = mark
			} else if m := cjkPhase.FindStringSubmatch(line); m != nil {
				text = m[1]
				size = len(m[0])
				isWord = true
			} else if m := cjkCopula.FindStringSubmatch(line); m != nil {
				text, size = ": ", len(m[0])-len(m[1])
			}
		}
		last, _ := utf8.DecodeLastRune(b)
		first, _ := utf8.DecodeRuneInString(text)
		changesScript := isCJK(first) != isCJK(last)
		beginsCJKWord := isCJK(first) && (isWord || followsWord)
		if isWordRune(last) && isWordRune(first) && (changesScript || beginsCJKWord) {
			b = append(b, ' ')
		}
		b = append(b, text...)
		line = line[size:]
		followsWord = isWord
	}
	return string(b)
}

// cjkNameAt returns the longest Chinese or Japanese name of a metric that a text begins with; empty if there is none.
func (s *Scanner) cjkNameAt(text string) string {
	for i := range s.names {
		if name := s.names[i].text; strings.HasPrefix(text, name) && hasCJK(name) {
			return name
		}
	}
	return ""
}
