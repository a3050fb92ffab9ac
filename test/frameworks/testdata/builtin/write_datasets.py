"""Usage: write_datasets.py DIR. Writes the datasets pets and fashion-mnist, with images in NAME/SPLIT/CLASS."""

import struct
import sys
from pathlib import Path

import numpy as np
from PIL import ExifTags, Image

random = np.random.default_rng(0)


def noise(*shape: int) -> Image.Image:
    return Image.fromarray(random.integers(256, size=shape, dtype=np.uint8))


def write_pets(directory: Path) -> None:
    """Each image needs another step of the preprocessing."""
    directory.mkdir(parents=True)
    noise(20, 33, 3).save(directory / "wide.png")
    noise(35, 18, 3).save(directory / "tall.bmp")
    noise(5, 7).save(directory / "small gray.png")
    noise(16, 16, 4).save(directory / "transparent.png")
    noise(16, 16, 3).quantize(8).save(directory / "palette.gif", transparency=0)
    Image.new("RGB", (16, 16), "orange").save(directory / "orange.png")  # gives the channels different means
    Image.fromarray(random.integers(65536, size=(16, 16), dtype=np.uint16)).save(directory / "16-bit.png")
    exif = Image.Exif()
    exif[ExifTags.Base.Orientation] = 6
    # JPEG decoders agree exactly only on flat blocks.
    noise(3, 4).resize((32, 24), Image.Resampling.NEAREST).save(directory / "rotated.jpg", quality=100, exif=exif)


def write_fashion(directory: Path, split: str, prefix: str) -> None:
    classes = ["t-shirt", "trouser", "pullover", "dress"]
    images = struct.pack(">4I", 0x803, len(classes), 28, 28)
    for name in classes:
        image = noise(28, 28)
        (directory / split / name).mkdir(parents=True)
        image.save(directory / split / name / "0.png")
        images += image.tobytes()
    labels = struct.pack(">2I", 0x801, len(classes)) + bytes(range(len(classes)))
    (directory / f"{prefix}-images-idx3-ubyte").write_bytes(images)
    (directory / f"{prefix}-labels-idx1-ubyte").write_bytes(labels)


for split, prefix in [("train", "train"), ("test", "t10k")]:
    write_fashion(Path(sys.argv[1], "fashion-mnist"), split, prefix)
    for name in ["cat", "dog", "guinea pig"]:
        write_pets(Path(sys.argv[1], "pets", split, name))
