namespace Dcp.Workload.Workloads.Flights;

/// <summary>State shared by a process's clients: arguments, statements, and the data's size and IDs.</summary>
/// <param name="flightCount">The estimated number of flights.</param>
/// <param name="idCache">Null if no enabled interaction needs it.</param>
internal sealed class FlightsRun(
    WorkloadArguments arguments,
    long flightCount,
    FlightsStatements statements,
    FlightsIdCache? idCache
) : IWorkloadRun
{
    public WorkloadArguments Arguments => arguments;

    public long FlightCount => flightCount;

    public FlightsStatements Statements => statements;

    public FlightsIdCache? IdCache => idCache;

    public IWorkloadClient CreateClient(int clientNumber, Random random, TimeProvider time) =>
        new FlightsClient(this, random, time);
}
