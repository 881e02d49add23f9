using Dcp.Net.Tls;
using Dcp.Server.Telemetry;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Targets;

/// <summary>The parts of a failure that decide about an attempt with the other encryption.</summary>
internal interface IAttemptFailure
{
    /// <summary>The login was rejected for a reason that does not change with time, such as a wrong password.</summary>
    bool IsRejected { get; }

    /// <summary>The host may answer differently with encryption instead of without, or the other way round.</summary>
    bool MayDependOnEncryption { get; }
}

/// <summary>The reason why a <see cref="DatabaseConnection"/> could not connect or log in.</summary>
/// <param name="Reason">The reason in a pool's words, for the log.</param>
/// <param name="CheckResult">The reason in a health check's words, with HAProxy's code.</param>
internal sealed record ConnectFailure(CloseReason Reason, CheckResult CheckResult) : IAttemptFailure
{
    internal ConnectFailure(CloseReason reason, string checkCode)
        : this(reason, CheckResult.Fail(checkCode, reason.Text)) { }

    public bool IsRejected => CertificateError is not null || (LoginFailure is not null && !IsTransient);

    public bool MayDependOnEncryption { get; init; }

    /// <summary>The host is unreachable, or its certificate is not valid.</summary>
    internal bool IsUnreachable { get; init; }

    /// <summary>The reason why the host accepted no connection; null if it did.</summary>
    internal string? ConnectError { get; init; }

    /// <summary>
    /// The error for clients if a certificate is the reason: either the user's own, which does not concern other users,
    /// or the host's.
    /// </summary>
    internal (string SqlState, CloseReason Reason)? CertificateError { get; init; }

    /// <summary>The host's error or dcp's objection, if one of them has ended the login.</summary>
    internal LoginFailure? LoginFailure { get; init; }

    /// <summary>The connection ended without a response after this user's certificate was sent.</summary>
    internal bool ClosedAfterCertificate { get; init; }

    /// <summary>The database may accept a login later, for example because it is only starting or full.</summary>
    private bool IsTransient => SqlState.IsTransient(LoginFailure?.ServerError?.SqlState);

    internal static ConnectFailure FromHandshake(TlsResult handshake, string user) =>
        handshake.Failure switch
        {
            // The details of the host's certificate are only for the log.
            TlsFailure.Certificate or TlsFailure.Name => new(
                CloseReason.TlsFailed.WithDetail($"certificate verify failed: {handshake.Error}"),
                "L6RSP"
            )
            {
                IsUnreachable = true,
                CertificateError = (SqlState.ConnectionFailure, CloseReason.HostCertificateInvalid),
            },
            TlsFailure.Alert when TlsAlert.FindCertificateAlert(handshake.ReceivedAlert) is { } alert =>
                CertificateRejected(user, alert) with
                {
                    MayDependOnEncryption = true,
                },
            TlsFailure.Timeout => new(CloseReason.TlsFailed.WithDetail(handshake.Error), "L6TOUT"),
            _ => new(CloseReason.TlsFailed.WithDetail(handshake.Error), "L6RSP") { MayDependOnEncryption = true },
        };

    /// <summary>The database has rejected the user's certificate. This concerns only this user.</summary>
    /// <param name="alert">From <see cref="TlsAlert.FindCertificateAlert"/>.</param>
    internal static ConnectFailure CertificateRejected(string user, string alert) =>
        new(CloseReason.FromMessage(alert), "L6RSP")
        {
            CertificateError = (SqlState.InvalidAuthorization, CloseReason.UserCertificateRejected.Format(user, alert)),
        };

    /// <summary>The client's error has only the names of the files. The log has their paths.</summary>
    internal static ConnectFailure NoCertificate(string user, IReadOnlyList<string> problems)
    {
        var problemsWithoutPaths = problems.Select(text =>
            string.Join(' ', text.Split(' ').Select(word => word.StartsWith('/') ? Path.GetFileName(word) : word))
        );
        return new(CloseReason.NoUserCertificate.Format(user, string.Join("; ", problems)), "L6RSP")
        {
            CertificateError = (
                SqlState.InvalidAuthorization,
                CloseReason.NoUserCertificate.Format(user, string.Join("; ", problemsWithoutPaths))
            ),
        };
    }
}
