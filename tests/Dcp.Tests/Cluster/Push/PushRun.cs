using Dcp.Cluster;
using Dcp.Cluster.Distribution;

namespace Dcp.Tests.Cluster.Push;

/// <summary>One <c>push</c> or <c>rollback</c> in a <see cref="FakeCluster"/>, and what it told the operator.</summary>
internal sealed class PushRun
{
    internal const string Committed = "committed";
    internal const string Unchanged = "unchanged";
    internal const string Unknown = "unknown";
    internal const string Killed = "killed";

    private readonly List<string> _lines = [];
    private bool _hasEnded;

    internal PushRun(
        FakeCluster cluster,
        FakeHost host,
        bool isRollback = false,
        bool force = false,
        bool isDryRun = false
    )
    {
        Process = cluster.Start(host, RunAsync);

        async Task RunAsync(FakeProcess process)
        {
            ConfigPush push = new(process, Print, force, isDryRun);
            try
            {
                await (
                    isRollback ? push.RollbackAsync(CancellationToken.None) : push.PushAsync(CancellationToken.None)
                );
            }
            catch (Exception e) when (e is ClusterException or ClusterInputException)
            {
                HasFailed = true;
                Print(e.Message);
            }

            _hasEnded = true;
        }

        void Print(string line)
        {
            cluster.Log($"the command on {host.Name} prints: {line}");
            _lines.Add(line);
            if (line.Split(" is active on ") is [_, var names])
                ActiveNodes = [.. cluster.Hosts.Where(other => names.Contains(other.Name, StringComparison.Ordinal))];
        }
    }

    internal FakeProcess Process { get; }

    internal bool HasFailed { get; private set; }

    /// <summary>The nodes on which the command has called its version active.</summary>
    internal IReadOnlyList<FakeHost> ActiveNodes { get; private set; } = [];

    internal string Output => string.Join('\n', _lines);

    /// <summary>The command's claim. A command that ends must make exactly one.</summary>
    internal string Outcome
    {
        get
        {
            string?[] claims =
            [
                _lines.Exists(line => line.EndsWith(" is committed", StringComparison.Ordinal)) ? Committed : null,
                Output.Contains(ConfigPush.UnchangedMessage, StringComparison.Ordinal) ? Unchanged : null,
                Output.Contains("it is unknown whether", StringComparison.Ordinal) ? Unknown : null,
            ];
            return !_hasEnded && Process.IsKilled ? claims[0] ?? Killed : Assert.Single(claims.OfType<string>());
        }
    }
}
