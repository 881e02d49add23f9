using Npgsql;

namespace Dcp.Workload.Connections;

/// <summary>Product and version of a server, as it reports them.</summary>
/// <param name="Version">Display name, such as <c>PostgreSQL 15.18</c> or <c>CockroachDB v25.2.1</c>.</param>
internal sealed record ServerIdentity(Dialect Dialect, string Version)
{
    public static async Task<ServerIdentity> QueryAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        Parse(await connection.QueryScalarAsync<string>("SELECT version()", cancellation) ?? "");

    /// <summary>
    /// Parses the result of <c>SELECT version()</c>. Any server other than CockroachDB is treated as PostgreSQL.
    /// </summary>
    public static ServerIdentity Parse(string version)
    {
        var words = version.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (words.Length > 0 && words[0] == "CockroachDB")
        {
            var versionTag = words.FirstOrDefault(w => w.Length > 1 && w[0] == 'v' && char.IsAsciiDigit(w[1]));
            return new ServerIdentity(
                Dialect.CockroachDb,
                versionTag is null ? "CockroachDB" : $"CockroachDB {versionTag}"
            );
        }

        return new ServerIdentity(Dialect.PostgreSql, string.Join(' ', words.Take(2)));
    }
}

/// <summary>SQL dialects of servers.</summary>
internal enum Dialect
{
    PostgreSql,
    CockroachDb,
}
