using Dcp.Net.Tls;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Targets;

/// <summary>The login and encryption of a check.</summary>
/// <param name="TlsClient">The TLS settings; null for no encryption.</param>
/// <param name="TlsRequired">The check fails if the target does not support encryption.</param>
/// <param name="QueriesRole">The check also finds out which host is the primary.</param>
internal sealed record HealthCheckLogin(
    ServerCredentials Credentials,
    string DbName,
    TlsClient? TlsClient = null,
    bool TlsRequired = false,
    bool QueriesRole = false
)
{
    /// <summary>
    /// The database's name comes from clients. A target without such a database is up, and clients get its error.
    /// </summary>
    internal bool MayLackDatabase { get; init; }

    internal AuthPolicy AuthPolicy { get; init; } = AuthPolicy.Default;

    /// <summary>The result of a failed login.</summary>
    internal CheckResult ToRejectedResult(LoginFailure failure)
    {
        // dcp has no password, or only a hash that the target's method cannot use.
        var message = failure.Reason is null
            ? failure.Message
            : $"user \"{Credentials.User}\" needs a plain-text password: set check_password";
        return ToRejectedResult(failure.ServerError, failure.ServerError?.Message ?? message);
    }

    /// <summary>The result of a login that the target has rejected.</summary>
    internal CheckResult ToRejectedResult(ErrorFields? error, string message) =>
        MayLackDatabase && error?.SqlState == SqlState.InvalidCatalogName
            ? CheckResult.Pass("L7OK", message) with
            {
                LacksDatabase = true,
            }
            : CheckResult.Fail("L7STS", message) with
            {
                SqlState = error?.SqlState,
            };
}
