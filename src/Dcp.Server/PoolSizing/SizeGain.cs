namespace Dcp.Server.PoolSizing;

/// <summary>
/// The factor that converts a gradient to a step length. Kesten's rule: steps become shorter when the gradient changes
/// its sign, as it does near an optimum, and not while it points in one direction. A minimum keeps the search active,
/// because databases change. A run of steps in one direction raises the factor again.
/// </summary>
/// <remarks>H. Kesten, "Accelerated stochastic approximation", Annals of Mathematical Statistics 29 (1958).</remarks>
internal sealed class SizeGain
{
    private const double InitialGain = 0.5;
    private const double MinGain = 0.08;
    private const int StreakLength = 4;

    private int _signChanges;
    private int _streak;
    private int _sign;

    internal double Value => Math.Max(MinGain, InitialGain / (1 + (0.5 * _signChanges)));

    /// <summary>More steps gain nothing at present.</summary>
    internal bool IsSettled => _signChanges >= 4;

    internal void Adapt(double gradient)
    {
        var sign = Math.Sign(gradient);
        if (sign == 0)
            return;
        if (_sign != 0 && sign != _sign)
        {
            _signChanges++;
            _streak = 0;
        }
        else if (++_streak >= StreakLength)
        {
            _signChanges = Math.Max(0, _signChanges - 2);
            _streak = 0;
        }

        _sign = sign;
    }

    internal void Reset() => _signChanges = _streak = _sign = 0;
}
