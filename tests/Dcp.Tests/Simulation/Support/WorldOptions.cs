using Dcp.Net;

namespace Dcp.Tests.Simulation;

/// <summary>Options of a <see cref="World"/>. The texts are lines of the pooler's file.</summary>
internal sealed record WorldOptions
{
    /// <summary>Lines of [pgbouncer], which override the world's defaults.</summary>
    internal string Settings { get; init; } = "";

    /// <summary>Lines of [databases]; 10.0.0.1 is where the database listens.</summary>
    internal string Databases { get; init; } = "app = host=10.0.0.1\nother = host=10.0.0.1";

    /// <summary>Lines of [users].</summary>
    internal string UserEntries { get; init; } = "";

    /// <summary>Users of the pooler and their secrets.</summary>
    internal Dictionary<string, string> Userlist { get; init; } =
        new[] { "alice", "bob", "carol", "dave" }.ToDictionary(name => name, _ => World.Password);

    internal int ReactorCount { get; init; } = 1;

    /// <summary>
    /// Each reactor has a thread of its own, and time passes by itself: see <see cref="World.StartThreadsAsync"/>.
    /// </summary>
    internal bool HasThreads { get; init; }

    /// <summary>Shuffles the order of everything, repeatably.</summary>
    internal int? Seed { get; init; }

    /// <summary>Capacity of a connection between its two ends, in bytes.</summary>
    internal int PipeCapacity { get; init; } = 16 * 1024;

    /// <summary>Prepares the database's hosts before the pooler's first health check.</summary>
    internal Action<World>? BeforeStart { get; init; }

    /// <summary>Puts faults between the pooler and its network.</summary>
    internal Func<Transport, Transport>? WrapTransport { get; init; }
}
