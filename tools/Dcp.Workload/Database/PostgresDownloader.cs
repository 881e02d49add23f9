namespace Dcp.Workload.Database;

/// <summary>
/// Provides PostgreSQL on a machine that has none, by unpacking the distribution's or conda-forge's packages into a
/// cache directory. This installs nothing, starts no service and needs no privileges.
/// </summary>
public static class PostgresDownloader
{
    // $1 is the target directory. Each executable gets a wrapper script that sets the path to the unpacked libraries.
    private const string DebianScript = """
        set -eu
        work=$PWD folder=$1
        mkdir -p lists/partial cache/archives/partial packages
        set -- -q -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work/cache" -o Debug::NoLocking=1 \
            -o "APT::Sandbox::User=$(id -un)"
        apt-get "$@" update
        server=$(apt-cache "$@" depends postgresql | sed -n 's/^ *Depends: \(postgresql-[0-9]*\)$/\1/p')
        client=postgresql-client-${server##*-}
        needed=$(apt-get "$@" install --simulate --reinstall --no-install-recommends "$server" "$client" |
            sed -n 's/^Inst \([^ ]*\) .*/\1/p')
        cd packages
        apt-get "$@" download $needed
        rm -rf "$folder.part"
        mkdir -p "$folder.part/root" "$folder.part/bin"
        for package in *.deb; do dpkg-deb -x "$package" "$folder.part/root"; done
        cd "$folder.part"
        chmod 755 .
        libraries=$(printf ':$here/%s' root/usr/lib/*-linux-gnu* root/lib/*-linux-gnu*)
        for program in root/usr/lib/postgresql/*/bin/*; do
            name=${program##*/}
            printf '%s\n' '#!/bin/sh' "here=\${0%/*}/.." \
                "export LD_LIBRARY_PATH=\"${libraries#:}\"" \
                "exec \"\$here/$program\" \"\$@\"" >"bin/$name"
            chmod 755 "bin/$name"
        done
        ln -s root/usr/lib/postgresql/*/lib lib
        rm -rf "$folder"
        mv "$folder.part" "$folder"
        """;

    private const string CondaScript = """
        set -eu
        MAMBA_ROOT_PREFIX=$PWD/mamba micromamba create --yes --quiet --prefix "$1" --override-channels --channel conda-forge postgresql
        """;

    /// <summary>
    /// The installation directory, which may not exist yet. Root uses a shared one, because the database then runs as
    /// another user who needs access.
    /// </summary>
    public static string InstallDirectory { get; } =
        Environment.IsPrivilegedProcess
            ? "/var/cache/dcp/postgresql"
            : Path.Combine(
                Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } cache
                    ? cache
                    : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache"),
                "dcp",
                "postgresql"
            );

    /// <summary>Downloads PostgreSQL, which takes about a minute, and returns its bin directory.</summary>
    /// <exception cref="DatabaseUnavailableException">
    /// No supported package manager was found, or the download failed.
    /// </exception>
    public static Task<string> DownloadAsync(CancellationToken cancellation) =>
        DownloadAsync(InstallDirectory, cancellation);

    /// <summary>Downloads PostgreSQL into the given directory, replacing its contents.</summary>
    public static async Task<string> DownloadAsync(string folder, CancellationToken cancellation)
    {
        var script =
            PostgresPrograms.FindOnPath("apt-get") is not null && PostgresPrograms.FindOnPath("dpkg-deb") is not null
                ? DebianScript
            : PostgresPrograms.FindOnPath("micromamba") is not null ? CondaScript
            : throw new DatabaseUnavailableException(PostgresPrograms.MissingMessage);
        Directory.CreateDirectory(Path.GetDirectoryName(folder)!);
        var scratchDirectory = GuardedProcess.CreateDirectory("dcp-fetch-");
        await using var process = await GuardedProcess.StartAsync(
            scratchDirectory,
            null,
            "TERM",
            TimeSpan.FromSeconds(5),
            ["sh", "-c", script, "dcp-fetch", folder]
        );
        var error = await process.WaitForExitAsync(cancellation);
        var binDirectory = Path.Combine(folder, "bin");
        return error.Length == 0 && File.Exists(Path.Combine(binDirectory, "initdb"))
            ? binDirectory
            : throw new DatabaseUnavailableException(
                $"Could not download PostgreSQL to {folder}:\n{error}\n{PostgresPrograms.MissingMessage}"
            );
    }
}
