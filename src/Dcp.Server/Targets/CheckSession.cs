using Dcp.Server.Targets.Checks;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Targets;

/// <summary>
/// A session in which dcp asks a target for information. Login and questions share the time limit of one check. Reactor
/// thread.
/// </summary>
internal sealed class CheckSession : IDisposable
{
    internal const int LongestMessage = 64 * 1024;

    /// <summary>Limit of rows that are kept from an answer.</summary>
    private const int MostRows = 1000;

    /// <summary>SCRAM keys, which are derived only once for each password.</summary>
    private static readonly ScramKeyCache s_keys = new();

    private readonly CheckCall _call;
    private readonly CheckLine _line;
    private readonly MessageAssembler _assembler = new(LongestMessage);
    private readonly DatabaseLogin _login;
    private bool _isStandby;

    /// <summary>The last query and its text for this host, so that repeating it allocates nothing.</summary>
    private (string Sql, string Text) _sent = ("", "");

    private CheckSession(CheckCall call, CheckLine line)
    {
        _call = call;
        _line = line;
        _login = new DatabaseLogin(line.Connection, call.Access.Credentials, s_keys);
    }

    internal CheckLine Line => _line;

    /// <summary>The parameters that the target reported at the login.</summary>
    internal IReadOnlyList<KeyValuePair<string, string>> Parameters => _login.State.Parameters;

    /// <summary>Connects and logs in. Without a login, the session is null and the result has the reason.</summary>
    internal static async Task<(CheckSession? Session, CheckResult? Failure)> OpenAsync(CheckCall call)
    {
        var (line, failure) = await CheckLine.OpenAsync(call);
        if (line is null)
            return (null, failure);
        if (await CheckTls.OfferAsync(call, line) is { } refused)
        {
            line.Dispose();
            return (null, refused);
        }

        CheckSession session = new(call, line);
        var notLetIn = await session.LogInAsync();
        session._isStandby = session.Parameters.Contains(new(TargetRole.Recovery, "on"));
        if (notLetIn is null)
            return (session, null);
        session.Dispose();
        return (null, notLetIn);
    }

    /// <summary>Sends a query, whose answer the caller reads from <see cref="Line"/>.</summary>
    internal void Send(string sql)
    {
        if (!ReferenceEquals(sql, _sent.Sql))
            _sent = (sql, _isStandby ? TargetRole.ForStandby(sql) : sql);
        FrontendMessages.WriteQuery(_line.Connection, _sent.Text);
        _line.Connection.Flush();
    }

    /// <summary>Runs a query. Returns its rows, or the error.</summary>
    internal async Task<(IReadOnlyList<string?[]> Rows, CheckResult? Failure)> AskAsync(string sql)
    {
        Send(sql);
        List<string?[]> rows = [];
        CheckResult? failure = null;
        for (var last = false; ; )
        {
            var result = _assembler.Next(_line.Connection.Input, out var consumed, out var type, out var body);
            if (result is not (AssembleResult.Message or AssembleResult.NeedMore))
                return (rows, CheckResult.Fail("L7RSP", "not a PostgreSQL response"));
            var code = result == AssembleResult.Message ? (BackendCode)type : default;
            if (code == BackendCode.DataRow && rows.Count < MostRows && DataRowMessage.TryParse(body, out var row))
                rows.Add(row.ToTexts());
            else if (code == BackendCode.ErrorResponse)
                failure ??= CheckResult.Fail(
                    "L7STS",
                    ErrorFields.TryParse(body, out var error) ? error!.Message : "malformed error"
                );
            _line.Connection.Consume(consumed);
            if (code == BackendCode.ReadyForQuery)
                return (rows, failure);
            if (result == AssembleResult.Message)
                continue;
            if (last)
                return (rows, failure ?? _line.Silence("L7"));
            last = !await _line.WaitAsync();
        }
    }

    public void Dispose()
    {
        if (_line.Connection.IsAlive)
            FrontendMessages.WriteTerminate(_line.Connection);
        _assembler.Dispose();
        _login.Dispose();
        _line.Dispose();
    }

    private async Task<CheckResult?> LogInAsync()
    {
        FrontendMessages.WriteStartupMessage(
            _line.Connection,
            StartupCode.Protocol30,
            [new("user", _call.Access.Credentials.User), new("database", _call.Access.DbName)]
        );
        _line.Connection.Flush();
        for (var last = false; ; )
        {
            var step = await _login.NextAsync();
            if (step == LoginStep.Done)
                return null;
            if (step == LoginStep.Failed && _login.State.Failure is { } failure)
                return _call.Access.Refused(failure);
            if (step is not null)
                continue;
            if (last)
                return _line.Silence("L7");
            last = !await _line.WaitAsync();
        }
    }
}
