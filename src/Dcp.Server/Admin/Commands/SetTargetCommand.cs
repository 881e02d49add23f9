using System.Globalization;
using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>SET TARGET owner/name STATE ready|drain|maint</c> and <c>WEIGHT n|n%</c>, like <c>set server</c> in HAProxy's
/// runtime API. The change holds until a cold start, or until a reload gives the target another weight.
/// </summary>
internal static class SetTargetCommand
{
    private const int MaxPercent = 25_600;

    /// <summary>The allowed weights.</summary>
    private static string AllowedWeights { get; } =
        $"0 to {TargetEntry.MaxWeight}, or a percentage of the configured weight";

    internal static async Task RunAsync(CommandContext context, ParsedTargetCommand? command)
    {
        if (command is null)
        {
            context.Error(
                "SET TARGET expects owner/name, then STATE ready, drain or maint, or WEIGHT and a number or percentage"
            );
            return;
        }

        command = SplitAtOwner(context.Control, command);
        if (!TargetSets.Find(context.Control, command.Owner).Any())
        {
            context.Error($"no such frontend or database with targets: {command.Owner}");
            return;
        }

        AdminState? state = command.Value.ToLowerInvariant() switch
        {
            "ready" => AdminState.Ready,
            "drain" => AdminState.Drain,
            "maint" => AdminState.Maint,
            _ => null,
        };
        if (command.Property == "STATE" && state is null)
        {
            context.Error($"STATE must be ready, drain or maint, not '{command.Value}'");
        }
        else if (command.Property == "WEIGHT" && ParseWeight(command.Value) is null)
        {
            context.Error($"WEIGHT must be {AllowedWeights}, not '{command.Value}'");
        }
        else
        {
            var setsState = command.Property == "STATE";
            if (
                !TargetSets.TryUpdateTarget(
                    context.Control,
                    command.Owner,
                    command.TargetName,
                    setsState ? state : null,
                    setsState ? null : command.Value
                )
            )
            {
                context.Error($"no such target in {command.Owner}: {command.TargetName}");
                return;
            }

            context.Host.Log.Note(
                $"target {command.Owner}/{command.TargetName}: {command.Property.ToLowerInvariant()} set to {command.Value}"
            );
            await OldProcessWait.CompleteAsync(context, "SET", command.Owner);
        }
    }

    /// <summary>Both names may have slashes, so the target that exists decides where the owner's name ends.</summary>
    private static ParsedTargetCommand SplitAtOwner(IPoolerControl control, ParsedTargetCommand command) =>
        (
            from owner in TargetSets.GetAll(control)
            from target in owner.Set.States
            where $"{owner.Set.Name}/{target.Name}" == $"{command.Owner}/{command.TargetName}"
            select command with
            {
                Owner = owner.Set.Name,
                TargetName = target.Name,
            }
        ).FirstOrDefault(command);

    /// <summary>
    /// Parses a weight into a function of the target's entry; null if the text is invalid. Percentages are not rounded.
    /// </summary>
    internal static Func<TargetEntry, double>? ParseWeight(string text)
    {
        var isPercent = text.EndsWith('%');
        if (
            !int.TryParse(
                isPercent ? text.AsSpan(0, text.Length - 1) : text,
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var number
            )
        )
            return null;
        if (number > (isPercent ? MaxPercent : TargetEntry.MaxWeight))
            return null;
        return isPercent ? entry => Math.Min(TargetEntry.MaxWeight, entry.Weight * number / 100.0) : _ => number;
    }
}
