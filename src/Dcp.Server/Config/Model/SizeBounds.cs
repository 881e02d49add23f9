namespace Dcp.Server.Config;

/// <summary>The bounds of an automatic pool size (auto_pool_size_min, auto_pool_size_max).</summary>
public readonly record struct SizeBounds(int Min, int Max)
{
    /// <summary>
    /// The default initial size. It is small because growing is quick, while shrinking is slow on an overloaded
    /// database.
    /// </summary>
    private const int DefaultInitialSize = 8;

    /// <summary>The first size that is tried.</summary>
    public int InitialSize => Math.Clamp(DefaultInitialSize, Math.Min(Min, Max), Max);
}
