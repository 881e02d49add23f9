using System.Globalization;
using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>SET TARGET owner/name STATE ready|drain|maint</c> and <c>WEIGHT n|n%</c>, like <c>set server</c> in HAProxy's
/// runtime API. The change holds until the next start, or until a reload gives the target another weight.
/// </summary>
internal static class SetTargetCommand
{
    private const int MaxPercent = 25_600;

    /// <summary>The allowed weights.</summary>
    internal static string AllowedWeights { get; } =
        $"0 to {TargetEntry.MaxWeight}, or a percentage of the configured weight";

    internal static void Run(ConsoleContext call, ParsedTargetCommand? text)
    {
        if (text is null)
        {
            call.Error(
                "SET TARGET expects owner/name, then STATE ready, drain or maint, or WEIGHT and a number or percentage"
            );
            return;
        }

        if (!TargetSets.Find(call.Control, text.Owner).Any())
        {
            call.Error($"no such frontend or database with targets: {text.Owner}");
            return;
        }

        AdminState? state = text.Value.ToLowerInvariant() switch
        {
            "ready" => AdminState.Ready,
            "drain" => AdminState.Drain,
            "maint" => AdminState.Maint,
            _ => null,
        };
        var weight = ParseWeight(text.Value);
        if (text.Property == "STATE" && state is null)
        {
            call.Error($"STATE must be ready, drain or maint, not '{text.Value}'");
        }
        else if (text.Property == "WEIGHT" && weight is null)
        {
            call.Error($"WEIGHT must be {AllowedWeights}, not '{text.Value}'");
        }
        else
        {
            var isState = text.Property == "STATE";
            if (
                !TargetSets.TrySet(call.Control, text.Owner, text.Name, isState ? state : null, isState ? null : weight)
            )
            {
                call.Error($"no such target in {text.Owner}: {text.Name}");
                return;
            }

            call.Host.Log.Note(
                $"target {text.Owner}/{text.Name}: {text.Property.ToLowerInvariant()} set to {text.Value} on the console"
            );
            call.Complete("SET");
        }
    }

    /// <summary>
    /// The weight in a text, calculated from a target's entry; null if the text is invalid. Half of 1 is 0.5, not 0.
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
