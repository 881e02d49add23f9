using Dcp.Client;
using Dcp.Terminal;
using Dcp.Workload;
using Dcp.Workload.Database;

namespace Dcp.Demo;

/// <summary>
/// Chooses the demo's database: the one that the user named, otherwise a <c>cockroach</c> on the PATH, otherwise
/// PostgreSQL.
/// </summary>
internal static class DemoDatabase
{
    public const string Cockroach = "cockroach";
    public const string Postgres = "postgres";

    /// <summary>
    /// The demo's passwords are random, so they need no stretching. With the usual 4,096 iterations, the load generator
    /// spends seconds of each run on its logins. The work of the database and of dcp does not depend on this number.
    /// </summary>
    public const int ScramIterations = 16;

    /// <param name="reportProgress">Receives a message if PostgreSQL must be downloaded first.</param>
    /// <exception cref="BadInputException">The name or the URI is invalid.</exception>
    /// <exception cref="DatabaseUnavailableException">No database is available, or it does not start.</exception>
    public static async Task<IWorkloadDatabase> StartAsync(
        DemoOptions options,
        Action<string> reportProgress,
        CancellationToken cancellation
    )
    {
        if (options.CockroachPath is not null && options.Database != Cockroach)
            throw new BadInputException($"--binary can only be used with --database {Cockroach}");
        if (options.Database is { } text and not Cockroach and not Postgres)
        {
            if (LibpqUrl.Parse(text) is not { IsPostgres: true })
                throw new BadInputException(
                    $"--database must be {Postgres}, {Cockroach}, or a URI like postgresql://user:password@host:5432/db"
                );

            // A URI that the pooler cannot use must fail before the load.
            _ = PostgresUri.Parse(text).GetPoolerParameters();
            return new ExternalDatabase(text);
        }

        var cockroachPath = options.Database == Postgres ? null : FindCockroach(options);
        if (cockroachPath is not null)
            return await ScratchCockroach.StartAsync(cockroachPath, cancellation);
        ScratchPostgresOptions postgresOptions = new()
        {
            MaxConnections = options.MaxConnections,
            ScramIterations = ScramIterations,
        };
        if (!PostgresPrograms.AreInstalled)
        {
            reportProgress(
                $"not found, downloading it to {PostgresDownloader.InstallDirectory} (nothing is installed)"
            );
            try
            {
                _ = await PostgresDownloader.DownloadAsync(cancellation);
            }
            catch (DatabaseUnavailableException e)
            {
                throw new DatabaseUnavailableException(
                    $"{e.Message} Or use an existing database: dcp demo --database URI.",
                    e
                );
            }
        }

        return await ScratchPostgres.StartAsync(postgresOptions, cancellation);
    }

    /// <summary>The path of <c>cockroach</c>; null if it was neither requested nor found.</summary>
    private static string? FindCockroach(DemoOptions options)
    {
        if (options.CockroachPath is { } binary)
            return File.Exists(binary)
                ? binary
                : throw new DatabaseUnavailableException($"--binary {binary}: no such file");
        var foundPath = PostgresPrograms.FindOnPath("cockroach");
        return foundPath is null && options.Database == Cockroach
            ? throw new DatabaseUnavailableException(
                "'cockroach' was not found on the PATH. Download the CockroachDB binary and pass its path: "
                    + "dcp demo --database cockroach --binary PATH. Or use --database postgres."
            )
            : foundPath;
    }
}
