using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Workload;

/// <summary>A database with flight schedules in it, for the tests of one class.</summary>
public sealed class FlightsFixture(PostgresFixture postgres) : IAsyncLifetime
{
    public const int FlightCount = 4_000;

    /// <summary>URI with a user who needs a password; the password contains characters that must be escaped.</summary>
    public string Uri { get; private set; } = "";

    public string Database { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        Database = await postgres.CreateDatabaseAsync();
        Uri = GetUri(postgres.Port, Database);
        await InitAsync(Uri, FlightCount);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    public Task<NpgsqlConnection> ConnectAsync() => postgres.ConnectAsync(Database, Users.Admin);

    internal static string GetUri(int port, string database, string user = Users.Scram) =>
        $"postgresql://{user}:{System.Uri.EscapeDataString(Users.Password)}@127.0.0.1:{port}/{database}?sslmode=disable";

    /// <returns>The progress messages.</returns>
    internal static Task<IReadOnlyList<string>> InitAsync(string uri, int flightCount) =>
        WorkloadDatabase.InitAsync("flights", uri, ("flights", $"{flightCount}"));
}
