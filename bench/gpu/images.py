"""Generates datasets with the sizes and the layouts of the real ones. Both programs read the same files."""

import random
import struct
import zlib
from pathlib import Path

CIFAR_FILES = [*(f"data_batch_{i}.bin" for i in range(1, 6)), "test_batch.bin"]
DOGS = {"train": 2701, "test": 945}
DOG_SIZE, BLOCK = 64, 8


def write_cifar10(data: Path) -> None:
    """Writes noise in CIFAR-10's binary format. The place of a short red line reveals the class, so a model learns."""
    directory = data / "cifar-10-batches-bin"
    directory.mkdir(parents=True)
    generator = random.Random(0)
    for name in CIFAR_FILES:
        with (directory / name).open("wb") as file:
            for i in range(10_000):
                label, image = i % 10, bytearray(generator.randbytes(3 * 32 * 32))
                line = label * 3 * 32
                image[line : line + 4] = b"\xff" * 4
                file.write(bytes([label]) + image)


def write_dogs(data: Path) -> None:
    """Writes pictures of colored squares in AFHQ's layout."""
    generator = random.Random(0)
    blocks = range(DOG_SIZE // BLOCK)
    for split, count in DOGS.items():
        directory = data / "afhq" / split / "dog"
        directory.mkdir(parents=True)
        for i in range(count):
            rows = [b"".join(generator.randbytes(3) * BLOCK for _ in blocks) for _ in blocks]
            (directory / f"{i:04}.png").write_bytes(png([row for row in rows for _ in range(BLOCK)]))


def png(rows: list[bytes]) -> bytes:
    """Encodes rows of RGB pixels."""
    header = struct.pack(">IIBBBBB", len(rows[0]) // 3, len(rows), 8, 2, 0, 0, 0)
    pixels = zlib.compress(b"".join(b"\0" + row for row in rows))
    encoded = b"\x89PNG\r\n\x1a\n"
    for kind, body in ((b"IHDR", header), (b"IDAT", pixels), (b"IEND", b"")):
        encoded += struct.pack(">I", len(body)) + kind + body + struct.pack(">I", zlib.crc32(kind + body))
    return encoded
