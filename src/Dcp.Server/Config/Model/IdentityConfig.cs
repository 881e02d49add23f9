namespace Dcp.Server.Config;

/// <summary>Settings for passing the client's identity to the database in each transaction. Immutable.</summary>
public sealed record IdentityConfig
{
    /// <summary>No identity is passed to the database.</summary>
    public static IdentityConfig None { get; } = new();

    /// <summary>The setting with the client's name; null: none.</summary>
    public string? SettingName { get; init; }

    public IdentitySource Source { get; init; }

    /// <summary>The key that signs names.</summary>
    public SigningKey? Key { get; init; }
}

/// <summary>The source of the identity that is passed to the database.</summary>
public enum IdentitySource
{
    /// <summary>The user that the client logged in as.</summary>
    User,

    /// <summary>The name in the client's certificate that allowed the login.</summary>
    Certificate,

    /// <summary>The Kerberos principal with its realm.</summary>
    Principal,
}
