using Dcp.Terminal;
using Dcp.Workload.Workloads.Flights;
using Dcp.Workload.Workloads.Script;
using Dcp.Workload.Workloads.Train;

namespace Dcp.Workload.Workloads;

/// <summary>Every workload there is. A new one is written as an <see cref="IWorkload"/> and added here.</summary>
internal static class WorkloadRegistry
{
    public static IReadOnlyList<IWorkload> All { get; } =
    [new FlightsWorkload(), .. TrainVariant.All.Select(v => new TrainWorkload(v))];

    /// <summary>
    /// The workload of that name, or that of SQL files: <c>FILE.sql</c>, several in order, <c>a.sql+b.sql</c>, or with
    /// weights, <c>a.sql@3,b.sql@1</c>, or a directory of them.
    /// </summary>
    /// <exception cref="WorkloadInputException">There is none of that name; the message lists those there are. Or a
    /// file is wrong.</exception>
    public static IWorkload Find(string name)
    {
        if (All.FirstOrDefault(w => w.Name == name) is IWorkload known)
            return known;
        return ScriptChoice.IsOne(name)
            ? new ScriptWorkload(name, ScriptChoice.Read(name))
            : throw new WorkloadInputException(
                $"workload '{name}' is not known; these are: {string.Join(", ", All.Select(w => w.Name))}, and SQL files: FILE.sql, a.sql+b.sql in order, a.sql@3,b.sql@1 by weight, or a directory"
            );
    }

    /// <summary>Advice after an error about a missing table: the command that creates it, if there is one.</summary>
    public static string HintForMissingTable(string name) =>
        ScriptChoice.IsOne(name) ? "" : $"; 'dcp workload init {name}' makes the tables";
}
