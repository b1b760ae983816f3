"""Puts libcrocket.so, its header and the extension into the wheel.

The library is the one that CROCKET_LIBRARY names, or the installed one if it fits the header. Else CMake builds it.
The extension is left out if it cannot be compiled. It is optional when the package runs, too, so the wheel still fits
every Python.
"""

import ctypes
import os
import re
import shlex
import shutil
import subprocess
import sys
import sysconfig
import tempfile
from pathlib import Path

from setuptools import Distribution, setup
from setuptools.command.bdist_wheel import bdist_wheel
from setuptools.command.build_py import build_py

TOP = Path(__file__).resolve().parent.parent
MOST_JOBS = 8  # a container sees all processors of its host, but has little of the memory


def installed_library() -> str | None:
    """Find the installed library. An older one may lack functions of the header, and does not count."""
    try:
        library = ctypes.CDLL("libcrocket.so.1")
    except OSError:
        return None
    header = (TOP / "include/crocket/crocket.h").read_text()
    declared = re.findall(r"CROCKET_API[^;(]*?(crocket_\w+)\(", header)
    at = re.search(r"/\S*/libcrocket\.so\S*", Path("/proc/self/maps").read_text())
    return at.group() if at and all(hasattr(library, name) for name in declared) else None


def build_library(folder: Path) -> Path:
    """Build it without what only servers need. CMake says what is missing."""
    if not shutil.which("cmake"):
        raise SystemExit(
            'libcrocket cannot be built without CMake: run "./dev prepare" in a checkout of Crocket, '
            "or set CROCKET_LIBRARY to a libcrocket.so"
        )
    options = ["-DCROCKET_CONTROLLER=OFF", "-DCROCKET_CONSOLE=OFF", "-DCMAKE_SHARED_LINKER_FLAGS=-s"]
    subprocess.run(["cmake", "-S", TOP, "-B", folder, *options], check=True)
    jobs = os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or str(min(len(os.sched_getaffinity(0)), MOST_JOBS))
    subprocess.run(["cmake", "--build", folder, "--parallel", jobs, "--target", "crocket_shared"], check=True)
    return folder / "libcrocket.so"


def build_extension(package: Path) -> None:
    """Compile it with CC and CFLAGS. It finds the functions of libcrocket when it is loaded, and links nothing."""
    command = [*shlex.split(os.environ.get("CC") or "cc"), "-shared", "-fPIC", "-O2", "-pthread", "-fvisibility=hidden"]
    command += [f"-I{TOP / 'include'}", "-isystem", sysconfig.get_path("include"), "-DNDEBUG"]
    command += [*shlex.split(os.environ.get("CFLAGS", "-s")), "-o", str(package / "_fast.abi3.so")]
    try:
        subprocess.run([*command, *sorted(TOP.glob("python/extension/*.c"))], check=True)
    except OSError, subprocess.CalledProcessError:
        sys.stderr.write(
            "warning: the extension of crocket was not compiled, so the package is several times slower: "
            "install a C compiler and the headers of Python (python3-dev), and then the package again\n"
        )


class BuildWithLibrary(build_py):
    """Adds the three files to the package."""

    def run(self) -> None:
        """Copy what is written in Python, and then the rest."""
        super().run()
        package = Path(self.build_lib, "crocket")
        shutil.copy(TOP / "include/crocket/crocket.h", package)
        build_extension(package)
        with tempfile.TemporaryDirectory() as folder:
            library = os.environ.get("CROCKET_LIBRARY") or installed_library() or build_library(Path(folder))
            shutil.copy(library, package / "libcrocket.so")


class WithLibrary(Distribution):
    """Is for one kind of machine."""

    def has_ext_modules(self) -> bool:
        """Tell that it is not only Python."""
        return True


class WheelForAnyPython(bdist_wheel):
    """Fits every version of Python all the same."""

    def get_tag(self) -> tuple[str, str, str]:
        """Name the machine only."""
        return "py3", "none", super().get_tag()[2]


work = tempfile.TemporaryDirectory()  # so that the sources stay as they are
version = re.search(r"project\(crocket VERSION ([0-9.]+)", (TOP / "CMakeLists.txt").read_text())
setup(
    distclass=WithLibrary,
    version=version.group(1) if version else "0",
    package_data={"crocket": ["py.typed"]},
    options={"build": {"build_base": work.name}, "egg_info": {"egg_base": work.name}},
    cmdclass={"build_py": BuildWithLibrary, "bdist_wheel": WheelForAnyPython},
)
