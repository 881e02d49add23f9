"""Shared by the bench scripts: installs the drivers, and builds the programs in bench/lib/driver-pools."""
import os
import shutil

from lib.suites import ROOT, run

SOURCES, BUILT = os.path.join(ROOT, "bench", "lib", "driver-pools"), os.path.join(ROOT, "artifacts", "driver-pools")
JARS = ":".join(f"/usr/share/java/{jar}.jar" for jar in ("postgresql", "HikariCP", "slf4j-api", "slf4j-nop"))
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx128m", "-cp", f"{JARS}:{BUILT}"]
PYTHON = [os.path.join(BUILT, "python", "bin", "python"), "-u"]
LIBRARIES = ["psycopg", "psycopg-pool", "asyncpg", "sqlalchemy"]


def build() -> None:
    done = os.path.join(BUILT, "done")
    if os.path.exists(done) and all(entry.stat().st_mtime < os.path.getmtime(done) for entry in os.scandir(SOURCES)):
        return
    shutil.copytree(SOURCES, BUILT, dirs_exist_ok=True)
    alone = [f"-p:ImportDirectory{kind}=false" for kind in ("BuildProps", "BuildTargets", "PackagesProps")]
    run(["micromamba", "create", "--yes", "--prefix", os.path.join(BUILT, "python"), "--override-channels", "--channel", "conda-forge", *LIBRARIES])
    run(["npm", "install", "--no-audit", "--no-fund", "--ignore-scripts"], cwd=BUILT)
    run(["javac", "-cp", JARS, "Pools.java", "Readers.java", "Requests.java"], cwd=BUILT)
    for program in "pools.cs", "readers.cs":
        run(["dotnet", "build", program, "-c", "Release", "-o", "dotnet", "--disable-build-servers", *alone], cwd=BUILT)
    open(done, "w", encoding="utf-8").close()
