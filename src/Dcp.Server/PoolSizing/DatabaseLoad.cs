namespace Dcp.Server.PoolSizing;

/// <summary>The load that a database reports.</summary>
/// <param name="Pressure">The database is overloaded from 1 on; 0 if it is not asked.</param>
/// <param name="Text">The underlying statistics, for the log and the console.</param>
internal sealed record DatabaseLoad(double Pressure, string Text)
{
    internal static readonly DatabaseLoad None = new(0, "");
}
