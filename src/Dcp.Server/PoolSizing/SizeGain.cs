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

    private int _signChangeCount;
    private int _streak;
    private int _lastSign;

    internal double Value => Math.Max(MinGain, InitialGain / (1 + (0.5 * _signChangeCount)));

    /// <summary>More steps gain nothing at present.</summary>
    internal bool IsSettled => _signChangeCount >= 4;

    internal void Adapt(double gradient)
    {
        var sign = Math.Sign(gradient);
        if (sign == 0)
            return;
        if (_lastSign != 0 && sign != _lastSign)
        {
            _signChangeCount++;
            _streak = 0;
        }
        else if (++_streak >= StreakLength)
        {
            _signChangeCount = Math.Max(0, _signChangeCount - 2);
            _streak = 0;
        }

        _lastSign = sign;
    }

    internal void Reset() => _signChangeCount = _streak = _lastSign = 0;
}
