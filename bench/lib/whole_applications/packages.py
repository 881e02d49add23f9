"""Downloads applications into artifacts/applications. Nothing is installed on the machine."""

import os
import re
import shutil
import tempfile
from dataclasses import dataclass
from pathlib import Path

from lib.suites import ROOT, build_csharp, run

CACHE = Path(ROOT, "artifacts", "applications")
PROGRAMS = Path(__file__).parent / "programs"


@dataclass(frozen=True)
class Packages:
    """Packages from one registry, separated by spaces. The first one is the application."""

    names: str

    def fetch(self, directory: Path) -> str:
        """Downloads the packages unless the directory has them, and returns the application's version."""
        stamp, version = directory / "fetched", directory / "version"
        if not stamp.exists() or stamp.read_text() != self.identity():
            shutil.rmtree(directory, ignore_errors=True)
            directory.parent.mkdir(parents=True, exist_ok=True)
            version.write_text(self.download(directory))
            stamp.write_text(self.identity())
        return version.read_text()

    def identity(self) -> str:
        return self.names

    def download(self, directory: Path) -> str:
        raise NotImplementedError


class Debian(Packages):
    """Unpacks the packages, and those of their dependencies that this machine lacks."""

    def download(self, directory: Path) -> str:
        names = self.names.split()
        plan = run(["apt-get", "install", "--simulate", "--reinstall", "--no-install-recommends", *names])
        with tempfile.TemporaryDirectory() as downloads:
            run(["apt-get", "download", *re.findall(r"^Inst (\S+)", plan, re.MULTILINE)], cwd=downloads)
            for package in os.listdir(downloads):
                run(["dpkg-deb", "--extract", package, str(directory)], cwd=downloads)
        return str(re.findall(rf"^Inst {names[0]} [^(]*\((?:\d+:)?([\d.]+)", plan, re.MULTILINE)[0])


class Conda(Packages):
    def download(self, directory: Path) -> str:
        channel = ["--override-channels", "--channel", "conda-forge"]
        run(["micromamba", "create", "--yes", "--quiet", "--prefix", str(directory), *channel, *self.names.split()])
        return self.names.split()[0].partition("=")[2]


class Npm(Packages):
    def download(self, directory: Path) -> str:
        options = ["--no-audit", "--no-fund", "--ignore-scripts", "--legacy-peer-deps"]
        run(["npm", "install", "--prefix", str(directory), *options, *self.names.split()])
        return self.names.split()[0].rpartition("@")[2]


class NuGet(Packages):
    """Builds a file in programs/, whose first lines name the packages."""

    def identity(self) -> str:
        return (PROGRAMS / self.names).read_text()

    def download(self, directory: Path) -> str:
        directory.mkdir()
        build_csharp(shutil.copy(PROGRAMS / self.names, directory), "bin")
        return str(re.findall(r"#:package \S+@(\S+)", self.identity())[0])
