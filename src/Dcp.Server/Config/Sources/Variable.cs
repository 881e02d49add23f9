namespace Dcp.Server.Config;

/// <summary>A value from the environment, or a default that stands in for one, with its origin.</summary>
internal sealed record Variable(string Value, Position At)
{
    /// <summary>The value may be a password.</summary>
    public override string ToString() => $"{At}";
}
