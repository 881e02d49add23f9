using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Isolation;

/// <summary>A server that preloads pg_stat_statements and, if it is installed, set_user.</summary>
public sealed class PreloadingServer : IAsyncLifetime
{
    internal const string SetUserPackage = "postgresql-15-set-user";

    public PostgresServer Server { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        var libraries = Prerequisites.IsInstalled(SetUserPackage)
            ? "pg_stat_statements,set_user"
            : "pg_stat_statements";
        Dictionary<string, string> settings = new() { ["shared_preload_libraries"] = libraries };
        Server = await PostgresServer.StartAsync(new PostgresOptions { Settings = settings });
    }

    public ValueTask DisposeAsync() => Server.DisposeAsync();
}
