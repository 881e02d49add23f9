namespace Dcp.Workload.Workloads.Flights;

/// <summary>State shared by a process's clients: arguments, statements and facts about the data.</summary>
/// <param name="rows">The estimated number of flights.</param>
/// <param name="catalog">Null if no enabled interaction needs it.</param>
internal sealed class FlightsRun(
    WorkloadArguments arguments,
    long rows,
    FlightsStatements statements,
    FlightsCatalog? catalog
) : IWorkloadRun
{
    public WorkloadArguments Arguments => arguments;

    public long Rows => rows;

    public FlightsStatements Statements => statements;

    public FlightsCatalog? Catalog => catalog;

    public IWorkloadClient CreateClient(int number, Random random, TimeProvider time) =>
        new FlightsClient(this, random, time);
}
