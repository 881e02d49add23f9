namespace Dcp.Server.Config;

/// <summary>A load balancing policy with its parameter.</summary>
/// <param name="DrawCount">The number of targets that <see cref="BalanceKind.Random"/> draws.</param>
public readonly record struct BalanceChoice(BalanceKind Kind, int DrawCount = BalanceChoice.DefaultDrawCount)
{
    public const int DefaultDrawCount = 2;

    public static readonly BalanceChoice RoundRobin = new(BalanceKind.RoundRobin);

    public static readonly BalanceChoice Disable = new(BalanceKind.Disable);
}
