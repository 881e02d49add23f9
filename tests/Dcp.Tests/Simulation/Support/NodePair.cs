using System.Net;
using System.Text;
using Dcp.Server.Targets;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>
/// Two CockroachDB nodes, each with an HTTP readiness endpoint, behind a pool of eight servers.
/// </summary>
internal sealed class NodePair : IAsyncDisposable
{
    internal const string ReadyResponse = "HTTP/1.1 200 OK\r\n\r\n";
    internal static readonly string DrainingResponse = NotReadyResponse("node is shutting down");

    internal NodePair(
        string entryOptions,
        string settings = "",
        string hosts = "10.0.0.1,10.0.0.2",
        string healthPath = "/health?ready=1"
    )
    {
        World = World.Start(
            new WorldOptions
            {
                Databases = $"app = host={hosts} flavor=cockroachdb {entryOptions}",
                Settings = "default_pool_size = 8\nserver_idle_timeout = 0\n" + settings,
            }
        );
        Second = new ScriptedDatabase(World.Network, new IPEndPoint(IPAddress.Parse("10.0.0.2"), 5432));
        ServeHealthEndpoint(0, "10.0.0.1", healthPath);
        ServeHealthEndpoint(1, "10.0.0.2", healthPath);
        World.AdvanceSeconds(3);
    }

    /// <summary>The response of a node that is not ready, as CockroachDB writes it.</summary>
    internal static string NotReadyResponse(string reason) =>
        $$"""
            HTTP/1.1 503 Service Unavailable
            Content-Type: application/json

            {
              "error": "{{reason}}",
              "code": 14,
              "message": "{{reason}}",
              "details": [
              ]
            }
            """.ReplaceLineEndings("\r\n");

    internal World World { get; }

    internal ScriptedDatabase Second { get; }

    internal string[] HealthResponses { get; } = [ReadyResponse, ReadyResponse];

    internal (int First, int Second) BackendCounts => (World.Database.Backends.Count, Second.Backends.Count);

    internal string GetStatus(int nodeIndex) => Server.Admin.Shows.TargetsShow.FormatStatus(Targets.States[nodeIndex]);

    private TargetSet Targets =>
        World.Pooler.Host.Registry.Databases.Single(database => database.Name == "app").Targets!;

    /// <summary>The node on which a transaction is open.</summary>
    internal int FindActiveNodeIndex() =>
        World.Database.Backends.Any(backend => backend.Status == TransactionStatus.InTransaction) ? 0 : 1;

    internal void OccupyServers(int count) => World.OccupyServers(count);

    public ValueTask DisposeAsync() => World.DisposeAsync();

    private void ServeHealthEndpoint(int nodeIndex, string address, string path) =>
        MemoryPeer.Listen(World.Network, new IPEndPoint(IPAddress.Parse(address), 8080), peer =>
        {
            var request = "";
            peer.ActivityHandler = server =>
            {
                if (server.Available == 0)
                    return;
                request += Encoding.ASCII.GetString(server.ReadBuffered(server.Available));
                if (!request.EndsWith("\r\n\r\n", StringComparison.Ordinal))
                    return;
                Assert.StartsWith($"GET {path} ", request, StringComparison.Ordinal);
                server.Write(Encoding.ASCII.GetBytes(HealthResponses[nodeIndex]));
                server.Shutdown();
            };
        });
}
