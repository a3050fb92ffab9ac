package data

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"image"
	"image/draw"
	_ "image/gif"  // registers the format
	_ "image/jpeg" // registers the format
	_ "image/png"  // registers the format
	"io"
	"math"
	"os"

	_ "golang.org/x/image/bmp"  // registers the format
	_ "golang.org/x/image/tiff" // registers the format
	_ "golang.org/x/image/webp" // registers the format

	"swath/internal/plural"
)

const maxImagePixels = 1 << 27 // an image with more pixels is rejected before it is decoded

// ReadImage decodes a picture into dst, as three planes of size x size. It crops the picture as crop says, and
// resizes it. The picture is rotated as its Exif data say. Transparent pixels are blended with black, grey becomes
// three equal channels, and an animation is reduced to its first frame.
func ReadImage(dst []uint8, name string, size int, crop Crop) error {
	picture, err := decodeImage(name)
	if err != nil {
		return err
	}
	b := picture.Bounds()
	width, height := b.Dx(), b.Dy()
	if crop != CropNone {
		width, height = min(width, height), min(width, height)
	}
	cropped := image.NewRGBA(image.Rect(0, 0, width, height))
	draw.Draw(cropped, cropped.Rect, picture, b.Min.Add(image.Pt((b.Dx()-width)/2, (b.Dy()-height)/2)), draw.Src)

	plane, scratch := make([]uint8, width*height), make([]uint8, size*height)
	r := newResampler(width, height, size, size)
	for c := range 3 {
		for i := range plane {
			plane[i] = cropped.Pix[4*i+c]
		}
		r.resizePlane(dst[c*size*size:(c+1)*size*size], plane, scratch)
	}
	return nil
}

// decodeImage reads a picture and rotates it upright. The error names the file and says what is wrong with it.
func decodeImage(name string) (image.Image, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // opened for reading: closing loses nothing
	if info, err := f.Stat(); err == nil && info.IsDir() {
		return nil, fmt.Errorf("%s is a directory, not an image", name)
	}
	if err := checkImageHeader(f, name); err != nil {
		return nil, err
	}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return nil, err
	}
	r := bufio.NewReaderSize(f, 64<<10)
	head, err := r.Peek(64 << 10) // as many bytes as there are
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	orientation := exifOrientation(head)
	picture, format, err := image.Decode(r)
	if err != nil {
		return nil, fmt.Errorf("%s is not a readable image: %w", name, toUnexpectedEOF(err))
	}
	if format == "webp" {
		expandWebPColorRange(picture)
	}
	return rotateUpright(picture, orientation), nil
}

// expandWebPColorRange stretches the colours of a WebP picture in place. WebP stores brightness from 16 to 235, and colour in a
// similar range. The decoder keeps these values, but the image package expects the full range of JPEG.
func expandWebPColorRange(picture image.Image) {
	var p *image.YCbCr
	switch picture := picture.(type) {
	case *image.YCbCr:
		p = picture
	case *image.NYCbCrA:
		p = &picture.YCbCr
	default: // lossless: it has RGB colours
		return
	}
	stretch := func(plane []uint8, zero, span int) {
		var table [256]uint8
		for v := range table {
			stretched := zero + int(math.Round(float64(v-max(zero, 16))*255/float64(span)))
			table[v] = uint8(min(max(stretched, 0), 255))
		}
		for i, v := range plane {
			plane[i] = table[v]
		}
	}
	stretch(p.Y, 0, 219)
	stretch(p.Cb, 128, 224)
	stretch(p.Cr, 128, 224)
}

// checkImageHeader reads only the header of a picture, and checks the format and the size.
func checkImageHeader(f io.ReadSeeker, name string) error {
	config, _, err := image.DecodeConfig(bufio.NewReader(f))
	if err != nil {
		head := make([]byte, 64)
		if _, seekErr := f.Seek(0, io.SeekStart); seekErr == nil {
			n, _ := io.ReadFull(f, head) // an empty file is a result, too
			if description := describeNonImage(head[:n]); description != "" {
				return fmt.Errorf("%s is not a readable image: %s", name, description)
			}
		}
		return fmt.Errorf("%s is not a readable image: %w", name, toUnexpectedEOF(err))
	}
	if config.Width <= 0 || config.Height <= 0 || config.Width > maxImagePixels/config.Height {
		return fmt.Errorf("%s has an unsupported size of %dx%d pixels (at most %s in total)", name, config.Width, config.Height, plural.Thousands(maxImagePixels))
	}
	return nil
}

// describeNonImage describes contents that often have the name of an image; "" for anything else.
func describeNonImage(head []byte) string {
	text := bytes.ToLower(bytes.TrimSpace(head))
	switch {
	case len(head) == 0:
		return "the file is empty"
	case bytes.HasPrefix(text, []byte("<!doctype")), bytes.HasPrefix(text, []byte("<html")):
		return "it is a web page, perhaps an error page from the download server"
	case bytes.HasPrefix(text, []byte("version https://git-lfs")):
		return "it is a Git LFS pointer; `git lfs pull` downloads the image"
	case len(head) > 12 && string(head[4:8]) == "ftyp":
		return fmt.Sprintf("the format %s is not supported; convert the image to JPEG or PNG", bytes.TrimSpace(head[8:12]))
	}
	return ""
}

// exifOrientation returns the orientation in a JPEG's Exif data (tag 0x0112, from 1 to 8). It returns 1, upright, if
// there is none.
func exifOrientation(jpeg []byte) int {
	if !bytes.HasPrefix(jpeg, []byte{0xff, 0xd8}) {
		return 1
	}
	for at := 2; at+4 <= len(jpeg) && jpeg[at] == 0xff && jpeg[at+1] != 0xda; { // the segments before the pixels
		size := int(binary.BigEndian.Uint16(jpeg[at+2:]))
		end := min(at+2+size, len(jpeg))
		if size < 2 {
			return 1
		}
		if tiff, ok := bytes.CutPrefix(jpeg[at+4:max(end, at+4)], []byte("Exif\x00\x00")); ok && jpeg[at+1] == 0xe1 {
			return tiffOrientation(tiff)
		}
		at = end
	}
	return 1
}

// tiffOrientation finds the tag in the first directory of Exif data, which have the format of a TIFF file.
func tiffOrientation(tiff []byte) int {
	var order binary.ByteOrder = binary.BigEndian
	if bytes.HasPrefix(tiff, []byte("II")) {
		order = binary.LittleEndian
	}
	if len(tiff) < 8 {
		return 1
	}
	from := int(order.Uint32(tiff[4:]))
	if from < 8 || from+2 > len(tiff) {
		return 1
	}
	entries := tiff[from+2:]
	for range order.Uint16(tiff[from:]) {
		if len(entries) < 12 {
			break
		}
		if order.Uint16(entries) == 0x0112 {
			if v := int(order.Uint16(entries[8:])); v >= 1 && v <= 8 {
				return v
			}
			break
		}
		entries = entries[12:]
	}
	return 1
}

// rotateUpright rotates and mirrors a picture so that its orientation becomes 1.
func rotateUpright(p image.Image, orientation int) image.Image {
	if orientation == 1 {
		return p
	}
	b := p.Bounds()
	w, h := b.Dx(), b.Dy()
	from := image.NewRGBA(image.Rect(0, 0, w, h))
	draw.Draw(from, from.Rect, p, b.Min, draw.Src)
	to := image.NewRGBA(from.Rect)
	if orientation >= 5 { // the picture is rotated by 90 degrees
		to = image.NewRGBA(image.Rect(0, 0, h, w))
	}
	for y := range h {
		for x := range w {
			// The target position of pixel (x, y).
			tx, ty := x, y
			switch orientation {
			case 2:
				tx = w - 1 - x
			case 3:
				tx, ty = w-1-x, h-1-y
			case 4:
				ty = h - 1 - y
			case 5:
				tx, ty = y, x
			case 6:
				tx, ty = h-1-y, x
			case 7:
				tx, ty = h-1-y, w-1-x
			case 8:
				tx, ty = y, w-1-x
			}
			copy(to.Pix[to.PixOffset(tx, ty):][:4], from.Pix[from.PixOffset(x, y):][:4])
		}
	}
	return to
}
