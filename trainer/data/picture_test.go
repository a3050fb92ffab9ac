package data

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"image"
	"image/color"
	"image/gif"
	"image/jpeg"
	"image/png"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/image/bmp"
	"golang.org/x/image/tiff"
)

func TestReadImageFormats(t *testing.T) {
	dir := t.TempDir()
	grey := image.NewGray(image.Rect(5, 5, 15, 15)) // bounds that do not begin at zero
	for i := range grey.Pix {
		grey.Pix[i] = 77
	}
	clear := image.NewNRGBA(image.Rect(0, 0, 10, 10))
	writePNG(t, filepath.Join(dir, "grey.png"), grey)
	writePNG(t, filepath.Join(dir, "clear.png"), clear)
	var b bytes.Buffer
	if err := jpeg.Encode(&b, grey, &jpeg.Options{Quality: 100}); err != nil {
		t.Fatal(err)
	}
	writeFiles(t, dir, map[string][]byte{"grey.jpg": b.Bytes()})
	for name, want := range map[string]uint8{"grey.png": 77, "clear.png": 0, "grey.jpg": 77} {
		got := make([]uint8, 3*8*8)
		if err := ReadImage(got, filepath.Join(dir, name), 8, ""); err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(got, bytes.Repeat([]byte{want}, len(got))) {
			t.Errorf("%s: %v, want %d everywhere", name, got, want)
		}
	}
}

// TestEveryFormat reads the same brown image in every common image format.
func TestEveryFormat(t *testing.T) {
	brown := image.NewNRGBA(image.Rect(0, 0, 8, 8))
	deep := image.NewNRGBA64(brown.Rect)
	few := image.NewPaletted(brown.Rect, color.Palette{color.Black, color.NRGBA{200, 100, 50, 255}})
	for i := range 64 {
		x, y := i%8, i/8
		brown.SetNRGBA(x, y, color.NRGBA{200, 100, 50, 255})
		deep.Set(x, y, brown.At(x, y))
		few.SetColorIndex(x, y, 1)
	}
	// Those that Go cannot write were made by Pillow.
	made := func(text string) func(*bytes.Buffer) error {
		return func(b *bytes.Buffer) error {
			content, err := base64.StdEncoding.DecodeString(text)
			b.Write(content)
			return err
		}
	}
	for name, write := range map[string]func(b *bytes.Buffer) error{
		"bmp":         func(b *bytes.Buffer) error { return bmp.Encode(b, brown) },
		"tiff":        func(b *bytes.Buffer) error { return tiff.Encode(b, brown, &tiff.Options{Compression: tiff.Deflate}) },
		"gif":         func(b *bytes.Buffer) error { return gif.Encode(b, few, nil) },
		"png":         func(b *bytes.Buffer) error { return png.Encode(b, brown) },
		"16-bit png":  func(b *bytes.Buffer) error { return png.Encode(b, deep) },
		"palette png": func(b *bytes.Buffer) error { return png.Encode(b, few) },
		"jpeg":        func(b *bytes.Buffer) error { return jpeg.Encode(b, brown, &jpeg.Options{Quality: 100}) },
		"cmyk jpeg":   made("/9j/7gAOQWRvYmUAZAAAAAAA/9sAQwACAQEBAQECAQEBAgICAgIEAwICAgIFBAQDBAYFBgYGBQYGBgcJCAYHCQcGBggLCAkKCgoKCgYICwwLCgwJCgoK/8AAFAgACAAIBEMRAE0RAFkRAEsRAP/EABUAAQEAAAAAAAAAAAAAAAAAAAkH/8QAFBABAAAAAAAAAAAAAAAAAAAAAP/aAA4EQwBNAFkASwAAPwBIEPGOfx//2Q=="),
		"webp":        made("UklGRj4AAABXRUJQVlA4IDIAAAAQAgCdASoIAAgAAIAIJaACdLoB+AH6AAPIAP7kAX/6rEPkYIf9ZRf/e6V6Q1Rf97JAAA=="),
		"flat webp":   made("UklGRh4AAABXRUJQVlA4TBEAAAAvB8ABAAdQsiJXpv+BiOh/AAA="),
	} {
		var b bytes.Buffer
		if err := write(&b); err != nil {
			t.Fatal(err)
		}
		dir := t.TempDir()
		writeFiles(t, dir, map[string][]byte{"picture": b.Bytes()}) // the content tells the format, not the name
		got := make([]uint8, 3*8*8)
		if err := ReadImage(got, filepath.Join(dir, "picture"), 8, ""); err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		for c, want := range []int{200, 100, 50} {
			if v := int(got[64*c+20]); v < want-4 || v > want+4 { // some lose a little
				t.Errorf("%s: channel %d is %d, want %d", name, c, v, want)
			}
		}
	}
}

// TestReadImageAppliesOrientation reads a photograph whose camera was held in each of the eight ways. Upright it is red on the left
// above, and black elsewhere.
func TestReadImageAppliesOrientation(t *testing.T) {
	const side = 32
	// Where the red quarter lies in the file: to the right, and below.
	for orientation, lies := range map[int][2]int{1: {0, 0}, 2: {1, 0}, 3: {1, 1}, 4: {0, 1}, 5: {0, 0}, 6: {0, 1}, 7: {1, 1}, 8: {1, 0}} {
		for _, order := range []binary.AppendByteOrder{binary.LittleEndian, binary.BigEndian} {
			picture := image.NewNRGBA(image.Rect(0, 0, side, side))
			for i := range side * side {
				x, y := i%side, i/side
				picture.SetNRGBA(x, y, color.NRGBA{A: 255})
				if x/(side/2) == lies[0] && y/(side/2) == lies[1] {
					picture.SetNRGBA(x, y, color.NRGBA{R: 250, A: 255})
				}
			}
			var b bytes.Buffer
			if err := jpeg.Encode(&b, picture, &jpeg.Options{Quality: 95}); err != nil {
				t.Fatal(err)
			}
			name := filepath.Join(t.TempDir(), "photo.jpg")
			if err := os.WriteFile(name, withOrientation(b.Bytes(), order, orientation), 0o644); err != nil {
				t.Fatal(err)
			}
			got := make([]uint8, 3*side*side)
			if err := ReadImage(got, name, side, CropNone); err != nil {
				t.Fatal(err)
			}
			for i, want := range []int{250, 0, 0, 0} { // the middles of the quarters
				at := (side/4+i/2*side/2)*side + side/4 + i%2*side/2
				if v := int(got[at]); v < want-12 || v > want+12 {
					t.Errorf("orientation %d: quarter %d is %d, want %d", orientation, i, v, want)
				}
			}
		}
	}
}

// withOrientation puts Exif data into a JPEG: a directory of two tags, behind another segment.
func withOrientation(picture []byte, order binary.AppendByteOrder, orientation int) []byte {
	tiff := []byte("II*\x00")
	if order.String() == binary.BigEndian.String() {
		tiff = []byte("MM\x00*")
	}
	tiff = order.AppendUint32(tiff, 8)
	tiff = order.AppendUint16(tiff, 2)
	for _, tag := range [][2]int{{0x0100, 99}, {0x0112, orientation}} {
		tiff = order.AppendUint16(tiff, uint16(tag[0]))
		tiff = order.AppendUint16(tiff, 3) // a short
		tiff = order.AppendUint32(tiff, 1)
		tiff = order.AppendUint16(tiff, uint16(tag[1]))
		tiff = append(tiff, 0, 0)
	}
	out := bytes.Clone(picture[:2])
	for _, segment := range [][]byte{append([]byte{0xe0}, "JFIF\x00"...), append([]byte{0xe1}, "Exif\x00\x00"+string(tiff)...)} {
		out = append(out, 0xff, segment[0])
		out = binary.BigEndian.AppendUint16(out, uint16(len(segment)+1))
		out = append(out, segment[1:]...)
	}
	return append(out, picture[2:]...)
}

// FuzzOrientation reads Exif data of any content without a crash.
func FuzzOrientation(f *testing.F) {
	var b bytes.Buffer
	if err := jpeg.Encode(&b, image.NewGray(image.Rect(0, 0, 8, 8)), nil); err != nil {
		f.Fatal(err)
	}
	whole := withOrientation(b.Bytes(), binary.LittleEndian, 6)
	f.Add(whole)
	f.Add(whole[:30])
	f.Add(withOrientation(b.Bytes(), binary.BigEndian, 900))
	f.Fuzz(func(t *testing.T, content []byte) {
		if o := exifOrientation(content); o < 1 || o > 8 {
			t.Errorf("orientation %d", o)
		}
	})
}
