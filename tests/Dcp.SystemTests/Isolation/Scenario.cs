using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;
using Dcp.Wire;

namespace Dcp.SystemTests.Isolation;

/// <summary>
/// Runs a script of several clients directly and through dcp, each in a new database, and compares all responses. A
/// line is <c>NAME: SQL</c>, <c>NAME logs in with OPTIONS</c> or <c>NAME disconnects</c>. A client logs in with its
/// first line. <c>root</c> is a superuser, and <c>admin</c> one that bypasses dcp. <c>$db</c> is the database's name,
/// which also keeps roles apart. Statements that are joined by <c>»</c> form one batch of the extended protocol.
/// </summary>
internal sealed class Scenario(PostgresServer server, int port, string database) : IDisposable
{
    private readonly Dictionary<string, RawClient> _clients = [];

    /// <param name="entryOptions">Further keys of the database entry.</param>
    public static async Task AssertLikeDirectAsync(
        PostgresServer server,
        string script,
        int poolSize = 1,
        string entryOptions = "",
        params (string, object)[] settings
    )
    {
        var config = PoolerConfig.For(server, [("default_pool_size", poolSize), .. settings]);
        config.Settings.Remove("ignore_startup_parameters");
        config.Databases["*"] += $" {entryOptions}";
        await using var pooler = await DcpProcess.StartAsync(config);
        var directTranscript = await RunAsync(server, server.Port, script);
        Assert.Equal(directTranscript, await RunAsync(server, pooler.Port, script));
    }

    public void Dispose()
    {
        foreach (var client in _clients.Values)
            client.Dispose();
    }

    private static async Task<string> RunAsync(PostgresServer server, int port, string script)
    {
        var database = $"scenario_{Guid.NewGuid():N}";
        await server.CreateDatabaseAsync(database);
        using Scenario scenario = new(server, port, database);
        List<string> transcript = [];
        foreach (var line in script.Split('\n'))
            transcript.Add(
                $"{line} => {await scenario.RunAsync(line.Replace("$db", database, StringComparison.Ordinal))}"
            );

        return string.Join('\n', transcript).Replace(database, "$db", StringComparison.Ordinal);
    }

    private static Request ParseRequest(string sql) =>
        sql.Contains('»', StringComparison.Ordinal)
            ? Request.Create(
                sql,
                1,
                [.. sql.Split('»', StringSplitOptions.RemoveEmptyEntries).SelectMany(CreateBatchMessages), Send.Sync]
            )
            : Request.Query(sql);

    /// <summary>A COPY gets one bad row, behind the Sync that libpq always sends.</summary>
    private static IEnumerable<Action<System.Buffers.IBufferWriter<byte>>> CreateBatchMessages(string sql) =>
        sql.EndsWith("from stdin", StringComparison.Ordinal)
            ?
            [
                Send.Parse("", sql),
                Send.Bind(""),
                Send.Execute,
                Send.Sync,
                Send.CopyData("x\n"),
                FrontendMessages.WriteCopyDone,
            ]
            : [Send.Parse("", sql), Send.Bind(""), Send.Execute];

    private async Task<string> RunAsync(string line)
    {
        var clientName = line[..line.IndexOfAny([' ', ':'])];
        var action = line[clientName.Length..];
        if (action == " disconnects")
        {
            await _clients[clientName].TerminateAsync();
            return $"{_clients.Remove(clientName)}";
        }

        if (!_clients.TryGetValue(clientName, out var client))
        {
            var options = action.StartsWith(':') ? "" : action[" logs in with ".Length..];
            var (targetPort, user) =
                clientName == "admin"
                    ? (server.Port, Users.Admin)
                    : (port, clientName == "root" ? Users.Admin : Users.Trust);
            try
            {
                _clients[clientName] = client = await RawClient.LogInAsync(
                    targetPort,
                    database,
                    user,
                    new KeyValuePair<string, string>("options", options)
                );
            }
            catch (Xunit.Sdk.TrueException) when (!action.StartsWith(':'))
            {
                return "refused";
            }

            if (!action.StartsWith(':'))
                return "accepted";
        }

        var response = await client.QueryAsync(ParseRequest(action[2..]));
        Assert.True(
            clientName != "admin" || !response.Exists(text => text.StartsWith("error", StringComparison.Ordinal)),
            string.Join(", ", response)
        );
        return $"{string.Join(", ", response)} ({client.Parameters["TimeZone"]}, {client.Parameters["default_transaction_read_only"]})";
    }
}
