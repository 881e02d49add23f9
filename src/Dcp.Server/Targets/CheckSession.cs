using Dcp.Server.Targets.HealthChecks;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Targets;

/// <summary>
/// A session in which dcp asks a target for information. Login and queries share the time limit of one check. Reactor
/// thread.
/// </summary>
internal sealed class CheckSession : IDisposable
{
    internal const int MaxMessageLength = 64 * 1024;

    /// <summary>Maximum number of rows that are kept from a response.</summary>
    private const int MaxRows = 1000;

    /// <summary>SCRAM keys, which are derived only once for each password.</summary>
    private static readonly ScramKeyCache s_scramKeys = new();

    private readonly CheckRequest _request;
    private readonly CheckConnection _checkConnection;
    private readonly MessageAssembler _assembler = new(MaxMessageLength);
    private readonly DatabaseLogin _login;
    private bool _isStandby;

    /// <summary>
    /// The last query, and the text sent for it (wrapped on a standby), so that repeating it allocates nothing.
    /// </summary>
    private (string Sql, string Text) _lastQuery = ("", "");

    private CheckSession(CheckRequest request, CheckConnection checkConnection)
    {
        _request = request;
        _checkConnection = checkConnection;
        _login = new DatabaseLogin(
            checkConnection.Connection,
            request.Login.Credentials,
            s_scramKeys,
            request.Login.AuthPolicy
        );
    }

    internal CheckConnection CheckConnection => _checkConnection;

    /// <summary>The parameters that the target reported at the login.</summary>
    internal IReadOnlyList<KeyValuePair<string, string>> LoginParameters => _login.State.Parameters;

    /// <summary>Connects and logs in. Without a login, the session is null and the result has the reason.</summary>
    internal static async Task<(CheckSession? Session, CheckResult? Failure)> OpenAsync(CheckRequest request)
    {
        var (checkConnection, failure) = await CheckConnection.OpenAsync(request);
        if (checkConnection is null)
            return (null, failure);
        if (await CheckTls.NegotiateAsync(request, checkConnection) is { } tlsFailure)
        {
            checkConnection.Dispose();
            return (null, tlsFailure);
        }

        CheckSession session = new(request, checkConnection);
        var loginFailure = await session.LogInAsync();
        session._isStandby = session.LoginParameters.Contains(new(TargetRole.HotStandbyParameter, "on"));
        if (loginFailure is null)
            return (session, null);
        session.Dispose();
        return (null, loginFailure);
    }

    /// <summary>Sends a query, whose response the caller reads from <see cref="CheckConnection"/>.</summary>
    internal void Send(string sql)
    {
        if (!ReferenceEquals(sql, _lastQuery.Sql))
            _lastQuery = (sql, _isStandby ? TargetRole.WrapForStandby(sql) : sql);
        FrontendMessages.WriteQuery(_checkConnection.Connection, _lastQuery.Text);
        _checkConnection.Connection.Flush();
    }

    /// <summary>Runs a query. Returns its rows, or the error.</summary>
    internal async Task<(IReadOnlyList<string?[]> Rows, CheckResult? Failure)> QueryAsync(string sql)
    {
        Send(sql);
        List<string?[]> rows = [];
        CheckResult? failure = null;
        for (var isLastAttempt = false; ; )
        {
            var result = _assembler.Next(
                _checkConnection.Connection.Input,
                out var consumed,
                out var type,
                out var body
            );
            if (result is not (AssembleResult.Message or AssembleResult.NeedMore))
                return (rows, CheckResult.Fail("L7RSP", "not a PostgreSQL response"));
            var code = result == AssembleResult.Message ? (BackendCode)type : default;
            if (code == BackendCode.DataRow && rows.Count < MaxRows && DataRowMessage.TryParse(body, out var row))
                rows.Add(row.ToStrings());
            else if (code == BackendCode.ErrorResponse)
                failure ??= CheckResult.Fail(
                    "L7STS",
                    ErrorFields.TryParse(body, out var error) ? error!.Message : "malformed error"
                );
            _checkConnection.Connection.Consume(consumed);
            if (code == BackendCode.ReadyForQuery)
                return (rows, failure);
            if (result == AssembleResult.Message)
                continue;
            if (isLastAttempt)
                return (rows, failure ?? _checkConnection.NoResponseFailure("L7"));
            isLastAttempt = !await _checkConnection.WaitAsync();
        }
    }

    public void Dispose()
    {
        if (_checkConnection.Connection.IsAlive)
            FrontendMessages.WriteTerminate(_checkConnection.Connection);
        _assembler.Dispose();
        _login.Dispose();
        _checkConnection.Dispose();
    }

    private async Task<CheckResult?> LogInAsync()
    {
        FrontendMessages.WriteStartupMessage(
            _checkConnection.Connection,
            StartupCode.Protocol30,
            [new("user", _request.Login.Credentials.User), new("database", _request.Login.DbName)]
        );
        _checkConnection.Connection.Flush();
        for (var isLastAttempt = false; ; )
        {
            var step = await _login.NextAsync();
            if (step == LoginStep.Done)
                return null;
            if (step == LoginStep.Failed && _login.State.Failure is { } failure)
                return _request.Login.ToRejectedResult(failure);
            if (step is not null)
                continue;
            if (isLastAttempt)
                return _checkConnection.NoResponseFailure("L7");
            isLastAttempt = !await _checkConnection.WaitAsync();
        }
    }
}
