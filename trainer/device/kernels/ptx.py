"""Compiles the kernels for CUDA: ptx.py DIR writes DIR/ptx-60.gz and DIR/ptx-80.gz.

The same source gives the same bytes, and the files' headers name its SHA-256. With --assemble it also
translates the PTX for each kind of GPU, as a driver would, and fails if a kernel runs out of registers.
It needs the packages nvidia-cuda-nvrtc-cu12 and, for --assemble, nvidia-cuda-nvcc-cu12, and no GPU:
build.sh installs them.
"""

import argparse
import ctypes
import gzip
import hashlib
import re
import subprocess
import sys
import tempfile
from pathlib import Path

# For each compute capability that PTX is made for, those of the GPUs that take it.
TARGETS = {60: [60, 61, 70, 75], 80: [80, 86, 89, 90, 100, 120]}


def package(name: str) -> Path:
    """The directory of one of NVIDIA's packages."""
    import nvidia  # type: ignore[import-untyped,import-not-found,unused-ignore]

    return Path(next(iter(nvidia.__path__))) / name


def source() -> str:
    """All kernels as one text, as Source in kernels.go has them."""
    directory = Path(__file__).parent
    return "".join(f.read_text("utf-8") for f in [directory / "device.h", *sorted(directory.glob("*.cl"))])


def compiled(text: str, capability: int) -> str:
    """The PTX of the source."""
    nvrtc = ctypes.CDLL(str(package("cuda_nvrtc") / "lib/libnvrtc.so.12"))
    program = ctypes.c_void_p()
    options = [f"--gpu-architecture=compute_{capability}".encode(), b"--diag-suppress=177"]  # unused functions

    def output(what: str) -> str:
        size = ctypes.c_size_t()
        getattr(nvrtc, f"nvrtcGet{what}Size")(program, ctypes.byref(size))
        buffer = ctypes.create_string_buffer(size.value)
        getattr(nvrtc, f"nvrtcGet{what}")(program, buffer)
        return buffer.value.decode()

    if nvrtc.nvrtcCreateProgram(ctypes.byref(program), text.encode(), b"kernels", 0, None, None):
        sys.exit("NVRTC does not take the source")
    failed = nvrtc.nvrtcCompileProgram(program, len(options), (ctypes.c_char_p * len(options))(*options))
    print(output("ProgramLog"), end="", file=sys.stderr)
    if failed:
        sys.exit(f"the kernels do not compile for compute capability {capability / 10}")
    return output("PTX")


def assemble(ptx: str, capability: int) -> list[str]:
    """What is wrong with the machine code of the PTX."""
    with tempfile.NamedTemporaryFile("w", suffix=".ptx") as file:
        file.write(ptx)
        file.flush()
        ptxas = str(package("cuda_nvcc") / "bin/ptxas")
        command = [ptxas, "-v", f"-arch=sm_{capability}", file.name, "-o", "/dev/null"]
        result = subprocess.run(command, capture_output=True, text=True, check=False)
    if result.returncode:
        return [f"compute capability {capability / 10}: {result.stderr}"]
    spills = re.findall(r"Function properties for (\w+)\n.*?, ([1-9]\d*) bytes spill stores", result.stderr)
    return [f"compute capability {capability / 10}: kernel {name} spills {size} bytes" for name, size in spills]


def main() -> None:
    """The command."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=Path)
    parser.add_argument("--assemble", action="store_true")
    args = parser.parse_args()
    text = source()
    digest = hashlib.sha256(text.encode()).hexdigest()
    wrong: list[str] = []
    for capability, gpus in TARGETS.items():
        ptx = compiled(text, capability)
        packed = args.directory / f"ptx-{capability}.gz"
        with packed.open("wb") as file, gzip.GzipFile(digest, "wb", fileobj=file, mtime=0) as z:
            z.write(ptx.encode())
        if args.assemble:
            wrong += [w for gpu in gpus for w in assemble(ptx, gpu)]
    if wrong:
        sys.exit("\n".join(wrong))


if __name__ == "__main__":
    main()
