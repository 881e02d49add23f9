namespace Dcp.Server.Config;

/// <summary>One entry of [users].</summary>
public sealed record UserConfig
{
    public required string Name { get; init; }

    public Position At { get; init; }

    /// <summary>The key=value pairs.</summary>
    internal string TextAsWritten { get; init; } = "";

    /// <summary>The settings for this user's pools and clients.</summary>
    public EntryOverrides Overrides { get; init; } = EntryOverrides.None;
}
