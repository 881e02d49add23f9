using System.Globalization;

namespace Dcp.Server.Config.Schema;

/// <summary>
/// The name of a policy, from HAProxy or libpq; <c>random</c> may have the number of targets to draw.
/// </summary>
internal sealed class BalanceValueKind(params BalanceKind[] allowedKinds) : ValueKind<BalanceChoice>
{
    private const int MaxDrawCount = 16;

    public override string AllowedValues =>
        string.Join(
            ", ",
            allowedKinds.Select(kind => kind == BalanceKind.Random ? "random, random(N)" : GetName(kind))
        );

    private bool UsesLibpqNames => allowedKinds.Contains(BalanceKind.Disable);

    public override bool TryParse(string text, out BalanceChoice value)
    {
        value = default;
        var word = text.ToLowerInvariant();
        var drawCount = BalanceChoice.DefaultDrawCount;
        if (word.StartsWith("random(", StringComparison.Ordinal) && word.EndsWith(')'))
        {
            if (
                !int.TryParse(
                    word.AsSpan(7, word.Length - 8),
                    NumberStyles.None,
                    CultureInfo.InvariantCulture,
                    out drawCount
                ) || drawCount is < 1 or > MaxDrawCount
            )
                return false;
            word = "random";
        }
        foreach (var kind in allowedKinds)
        {
            if (word != GetName(kind) && word != kind.ToLabel())
                continue;
            value = new BalanceChoice(kind, drawCount);
            return true;
        }
        return false;
    }

    public override string Format(BalanceChoice value) =>
        value is { Kind: BalanceKind.Random, DrawCount: not BalanceChoice.DefaultDrawCount }
            ? $"random({value.DrawCount})"
            : GetName(value.Kind);

    private string GetName(BalanceKind kind) =>
        kind == BalanceKind.RoundRobin && UsesLibpqNames ? "round-robin" : kind.ToLabel();
}
