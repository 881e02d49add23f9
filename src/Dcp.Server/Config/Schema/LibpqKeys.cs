using Dcp.Wire.Authentication;
using static Dcp.Server.Config.Schema.KeyFactory<Dcp.Server.Config.DatabaseConfig>;

namespace Dcp.Server.Config.Schema;

/// <summary>The keys of an entry in [databases] that libpq has and PgBouncer does not.</summary>
internal static class LibpqKeys
{
    public static IReadOnlyList<Key<DatabaseConfig>> All { get; } =
    [
        Key(
            "channel_binding",
            new ChoiceKind<ChannelBindingMode>(
                ("disable", ChannelBindingMode.Disable),
                ("prefer", ChannelBindingMode.Prefer),
                ("require", ChannelBindingMode.Require)
            ),
            (d, v) => d with { AuthPolicy = d.AuthPolicy with { BindingMode = v } },
            "Binds SCRAM to the host's certificate, as in libpq. Default: prefer."
        ),
        Key(
            "require_auth",
            new ParsedKind<AuthMethods?>($"list of {AuthPolicy.MethodNames}", AuthPolicy.ParseMethods),
            (d, v) => d with { AuthPolicy = d.AuthPolicy with { AllowedMethods = v!.Value } },
            "Methods that the host may ask for, as in libpq. A leading `!` excludes one."
        ),
        Key("options", ValueKinds.Text, (d, v) => d with { Options = v }, "Startup parameter for server connections."),
    ];
}
