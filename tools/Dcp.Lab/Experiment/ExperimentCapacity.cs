using Dcp.Cluster;

namespace Dcp.Lab.Experiment;

/// <summary>Compares an experiment's size with the database's free connections.</summary>
internal static class ExperimentCapacity
{
    /// <summary>For the sampler, the health checks and the setup.</summary>
    private const int SpareConnections = 10;

    /// <summary>With fewer, a suggested size would show little of pooling.</summary>
    private const int ClientsPerServer = 4;

    /// <exception cref="ClusterInputException">The experiment is too large. The message has sizes that fit.</exception>
    internal static void Check(ExperimentOptions options, long freeConnections)
    {
        // After a power cut, the dead host's sessions last for a while.
        var needed = Math.Max(options.Rounds > 0 ? options.Clients : 0, 2 * options.PoolSize) + SpareConnections;
        if (needed > freeConnections)
            throw new ClusterInputException(
                $"the experiment needs {needed} connections, but the database's max_connections leaves "
                    + $"{freeConnections}; {Advise(options, freeConnections)}"
            );
    }

    private static string Advise(ExperimentOptions options, long freeConnections)
    {
        // A multiple of ten usually leaves room for sessions that others open before the next attempt.
        var usable = (freeConnections - SpareConnections) / 10 * 10;
        if (usable <= 0)
            return "raise it";
        var clients = options.Rounds > 0 ? Math.Min(options.Clients, usable) : options.Clients;
        var poolSize = Math.Clamp(Math.Min(clients, usable) / ClientsPerServer, 1, options.PoolSize);
        return $"use --clients {clients} --pool-size {poolSize}";
    }
}
