using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Dcp.Server.Config.Schema;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Config;

/// <summary>
/// The parts of an entry that a server connection depends on, except for its TLS settings. A reload and an online
/// restart both replace the servers whose key has changed.
/// </summary>
/// <remarks>
/// Other versions of dcp compare their keys with this one. A part with its default value is left out, so that a new
/// part changes only the keys of the entries that use it.
/// </remarks>
internal static class ServerKey
{
    /// <summary>A digest, because the parts include secrets.</summary>
    internal static string Compute(DatabaseConfig entry)
    {
        StringBuilder text = new();
        foreach (var (name, value) in GetOtherParts(entry).Concat(GetStartupParts(entry)))
        {
            if (value is not null)
                text.Append(CultureInfo.InvariantCulture, $"{name}={value}\0");
        }

        return Convert.ToHexStringLower(SHA256.HashData(WireText.GetBytes(text.ToString())));
    }

    private static (string Name, string? Value)[] GetStartupParts(DatabaseConfig entry)
    {
        var quality = entry.Overrides.ApplyTo(PoolerSettings.Default).QualityOfService;
        return
        [
            ("options", entry.Options),
            ("client_encoding", entry.ClientEncoding),
            ("datestyle", entry.DateStyle),
            ("timezone", entry.TimeZone),
            ("application_name", entry.ApplicationName),
            ("require_auth", UnlessDefault(entry.AuthPolicy.AllowedMethods, AuthPolicy.Default.AllowedMethods)),
            ("channel_binding", UnlessDefault(entry.AuthPolicy.BindingMode, AuthPolicy.Default.BindingMode)),
            ("follower_reads", entry.FollowerReads ? (entry.Reads.Mode == ReadsMode.Off ? "all" : "routed") : null),
            ("quality_of_service", UnlessDefault(quality, QualityOfService.Usual)),
        ];
    }

    private static (string Name, string? Value)[] GetOtherParts(DatabaseConfig entry) =>
        [
            ("dbname", entry.DbName),
            ("host", string.Join(',', entry.Targets)),
            ("user", entry.User),
            ("password", entry.Password?.Text),
            ("connect_query", entry.ConnectQuery),
            ("auth_dbname", entry.AuthDbName),
            ("auth_query", entry.AuthQuery),
            (
                "load_balance_hosts",
                entry.LoadBalanceHosts == BalanceChoice.RoundRobin
                    ? null
                    : ValueKinds.LoadBalanceHosts.Format(entry.LoadBalanceHosts)
            ),
            ("target_session_attrs", UnlessDefault(entry.SessionAttrs, SessionAttrs.Any)),
            ("identity_setting", entry.Identity.SettingName),
            ("identity", UnlessDefault(entry.Identity.Source, IdentitySource.User)),
            ("identity_key", entry.Identity.Key is { } key ? Convert.ToHexStringLower(key.Bytes) : null),
        ];

    private static string? UnlessDefault<T>(T value, T defaultValue)
        where T : notnull => value.Equals(defaultValue) ? null : value.ToString();
}
