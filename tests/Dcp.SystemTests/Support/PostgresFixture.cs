using Npgsql;

[assembly: AssemblyFixture(typeof(Dcp.SystemTests.Support.PostgresFixture))]

namespace Dcp.SystemTests.Support;

/// <summary>
/// One PostgreSQL for the whole test process; a test class gets it as a constructor parameter. Tests use it at the same
/// time: a test that counts connections or creates tables needs its own database, from
/// <see cref="CreateDatabaseAsync"/>, and a test that stops the server needs its own server, from
/// <see cref="PostgresServer.StartAsync"/>.
/// </summary>
/// <remarks>
/// Much DDL in any database makes PostgreSQL analyze all prepared statements again, with the settings of that moment. A
/// class that depends on their first analysis gets a server of its own, by naming this type as its class fixture.
/// </remarks>
public sealed class PostgresFixture : IAsyncLifetime
{
    private static int _databaseCount;

    public PostgresServer Server { get; private set; } = null!;

    public int Port => Server.Port;

    public async ValueTask InitializeAsync()
    {
        await TestEnvironment.PrepareAsync();
        Server = await PostgresServer.StartAsync();
    }

    /// <summary>
    /// Does nothing. The guard processes stop the server and remove its data after this process has exited, so the test
    /// run does not wait for that.
    /// </summary>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>Makes a database that no other test uses.</summary>
    public async Task<string> CreateDatabaseAsync(string? encoding = null)
    {
        var name = $"test{Interlocked.Increment(ref _databaseCount)}";
        await Server.CreateDatabaseAsync(name, encoding);
        return name;
    }

    /// <summary>Connects directly, past any pooler.</summary>
    public Task<NpgsqlConnection> ConnectAsync(string database = "app", string user = Users.Trust) =>
        Server.ConnectAsync(database, user);
}
