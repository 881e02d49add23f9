using System.Globalization;

namespace Dcp.Server.Config.Schema;

/// <summary>
/// The name of a policy, from HAProxy or libpq; <c>random</c> may have the number of targets to draw.
/// </summary>
internal sealed class BalanceValueKind(params BalanceKind[] allowed) : ValueKind<BalanceChoice>
{
    private const int MaxDraws = 16;

    public override string Allowed =>
        string.Join(", ", allowed.Select(kind => kind == BalanceKind.Random ? "random, random(N)" : GetName(kind)));

    private bool IsLibpq => allowed.Contains(BalanceKind.Disable);

    public override bool TryParse(string text, out BalanceChoice value)
    {
        value = default;
        var word = text.ToLowerInvariant();
        var draws = BalanceChoice.DefaultDraws;
        if (word.StartsWith("random(", StringComparison.Ordinal) && word.EndsWith(')'))
        {
            if (
                !int.TryParse(
                    word.AsSpan(7, word.Length - 8),
                    NumberStyles.None,
                    CultureInfo.InvariantCulture,
                    out draws
                ) || draws is < 1 or > MaxDraws
            )
                return false;
            word = "random";
        }
        foreach (var kind in allowed)
        {
            if (word != GetName(kind) && word != kind.ToLabel())
                continue;
            value = new BalanceChoice(kind, draws);
            return true;
        }
        return false;
    }

    public override string Format(BalanceChoice value) =>
        value is { Kind: BalanceKind.Random, DrawCount: not BalanceChoice.DefaultDraws }
            ? $"random({value.DrawCount})"
            : GetName(value.Kind);

    private string GetName(BalanceKind kind) =>
        kind == BalanceKind.RoundRobin && IsLibpq ? "round-robin" : kind.ToLabel();
}
