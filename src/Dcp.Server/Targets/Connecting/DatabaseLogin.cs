using System.Text.RegularExpressions;
using Dcp.Server.Config;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Targets;

/// <summary>The user, database, encryption and startup parameters of a <see cref="DatabaseConnection"/>.</summary>
internal sealed partial record DatabaseLogin(ServerCredentials Credentials, string DbName)
{
    /// <summary>The user of a health check, if neither check_user nor a forced user is set.</summary>
    internal const string DefaultCheckUser = "dcp";

    internal ServerTls Tls { get; init; } = ServerTls.Disabled;

    internal AuthPolicy AuthPolicy { get; private init; } = AuthPolicy.Default;

    /// <summary>The startup parameter <c>options</c>, which may select the cluster behind a proxy.</summary>
    internal string? Options { get; init; }

    /// <summary>The startup parameters after user, database and options.</summary>
    internal IEnumerable<KeyValuePair<string, string>> Parameters { get; init; } = [];

    /// <summary>
    /// The database's name comes from clients. A target without such a database is up, and clients get its error.
    /// </summary>
    internal bool MayLackDatabase { get; init; }

    /// <summary>The check has no password of its own. A target that asks for one that dcp lacks is up.</summary>
    internal bool MayLackPassword { get; init; }

    /// <summary>The login continues without the user's certificate, to find out whether the host answers.</summary>
    internal bool MayLackCertificate { get; private init; }

    /// <summary>The login of the entry's servers.</summary>
    internal static DatabaseLogin For(DatabaseConfig entry, ServerTlsStore tls, ServerCredentials credentials) =>
        new(credentials, entry.DbName)
        {
            Tls = tls.Get(entry),
            AuthPolicy = entry.AuthPolicy,
            Options = entry.StartupOptions,
        };

    /// <summary>
    /// The login for health checks and dcp's other queries about a host. They need the privileges of their own user,
    /// so they do not switch to the role that the options give to clients.
    /// </summary>
    internal DatabaseLogin ForMonitoring() =>
        this with
        {
            Options = Options is null ? null : RoleOptionRegex().Replace(Options, ""),
            MayLackCertificate = true,
        };

    /// <summary>A check's result after a failed login.</summary>
    internal CheckResult ToCheckResult(LoginFailure failure)
    {
        // dcp has no password, or only a hash that the target's method cannot use, or the keys of an old password.
        if (
            failure.Reason is not null
            || (MayLackPassword && Credentials.Keys is not null && failure.SqlState == SqlState.InvalidPassword)
        )
            return CheckResult.Fail(
                "L7STS",
                $"user \"{Credentials.User}\" needs a plain-text password: set check_password"
            ) with
            {
                LacksPassword = MayLackPassword,
            };
        var (sqlState, message) = (failure.ServerError?.SqlState, failure.ServerError?.Message ?? failure.Message);
        return MayLackDatabase && sqlState == SqlState.InvalidCatalogName
            ? CheckResult.Pass("L7OK", message) with
            {
                LacksDatabase = true,
            }
            : CheckResult.Fail("L7STS", message) with
            {
                SqlState = sqlState,
            };
    }

    /// <summary>A backslash escapes the next character, as in PostgreSQL's pg_split_opts.</summary>
    [GeneratedRegex(@"(?<!\S)(-c\s*|--)role=(\\.|\S)*")]
    private static partial Regex RoleOptionRegex();
}
