namespace Dcp.Server.Config;

/// <summary>A value from the environment, or a default that stands in for one, with its origin.</summary>
internal sealed record Variable(string Value, Position At)
{
    /// <summary>Returns only the origin, because the value may be a password.</summary>
    public override string ToString() => $"{At}";
}
