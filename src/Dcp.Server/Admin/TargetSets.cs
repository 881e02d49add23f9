using Dcp.Server.Admin.Commands;
using Dcp.Server.Targets;

namespace Dcp.Server.Admin;

/// <summary>All sets of targets of the process, those of frontends first.</summary>
internal static class TargetSets
{
    internal static IEnumerable<(string Kind, TargetSet Set)> GetAll(IPoolerControl control) =>
        control
            .Frontends.All.Select(frontend => ("frontend", frontend.Targets))
            .Concat(
                control
                    .Host.Registry.Databases.OrderBy(database => database.Name, StringComparer.Ordinal)
                    .Where(database => database.Targets is not null)
                    .Select(database => ("database", database.Targets!))
            );

    /// <summary>The sets with this name, because a frontend and a database may have the same one.</summary>
    internal static IEnumerable<TargetSet> Find(IPoolerControl control, string owner) =>
        control
            .Frontends.All.Select(frontend => frontend.Targets)
            .Where(set => set.Name == owner)
            .Concat(control.Host.Registry.Find(owner)?.Targets is { } targets ? [targets] : []);

    /// <summary>Changes a target's state or weight, where one is given. False if there is no such target.</summary>
    internal static bool TryUpdateTarget(
        IPoolerControl control,
        string owner,
        string name,
        AdminState? state,
        string? weight
    )
    {
        var getWeight = weight is null ? null : SetTargetCommand.ParseWeight(weight);
        if (
            !Find(control, owner)
                .Select(set => set.TrySetStateOrWeight(name, state, getWeight))
                .ToArray()
                .Contains(true)
        )
            return false;
        var change = state is { } newState ? $"STATE {newState.ToLabel()}" : $"WEIGHT {weight}";
        control.OldProcess?.Forward($"SET TARGET {TargetName.Format(owner, name)} {change}");
        return true;
    }
}
