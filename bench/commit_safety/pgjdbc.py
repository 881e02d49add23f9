"""Downloads pgjdbc from Debian unstable. Stable releases lack the versions that send BEGIN as a request of its own."""

import shutil
import tempfile
from pathlib import Path

from suites import fail, run

# With its own lists and without hooks, apt changes nothing in the system.
APT_CONFIGURATION = """
Dir::Etc::SourceList "{0}/sources.list";
Dir::Etc::SourceParts "/dev/null";
Dir::State::Lists "{0}/lists";
Dir::Cache "{0}";
Acquire::Languages "none";
#clear APT::Update;
"""


def download(jar: Path) -> None:
    mirrors = run(["apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian"]).split()
    if not mirrors:
        fail(f"commit-safety: apt knows no Debian mirror. Run apt-get update, or save pgjdbc as {jar}")
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "lists/partial").mkdir(parents=True)
        Path(directory, "apt.conf").write_text(APT_CONFIGURATION.format(directory))
        Path(directory, "sources.list").write_text(f"deb [target=Packages] {mirrors[0]} unstable main\n")
        run(["apt-get", "-c", "apt.conf", "update"], cwd=directory)
        run(["apt-get", "-c", "apt.conf", "download", "libpostgresql-jdbc-java/unstable"], cwd=directory)
        run(["dpkg-deb", "--extract", str(next(Path(directory).glob("*.deb"))), "package"], cwd=directory)
        shutil.copy(Path(directory, "package/usr/share/java/postgresql.jar"), jar)
