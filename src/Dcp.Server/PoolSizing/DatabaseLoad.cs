namespace Dcp.Server.PoolSizing;

/// <summary>The load that a database reports.</summary>
/// <param name="Pressure">The load score: 1 or more means overloaded; 0 if the database is not queried.</param>
/// <param name="Text">The underlying statistics, for the log and the console.</param>
internal sealed record DatabaseLoad(double Pressure, string Text)
{
    internal static readonly DatabaseLoad None = new(0, "");
}
