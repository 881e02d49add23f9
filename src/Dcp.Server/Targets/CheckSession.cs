using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Targets;

/// <summary>
/// A session in which dcp asks a target for information. Login and queries share the request's time limit. Reactor
/// thread.
/// </summary>
internal sealed class CheckSession : IDisposable
{
    /// <summary>Maximum number of rows that are kept from a response.</summary>
    private const int MaxRows = 1000;

    /// <summary>SCRAM keys, which are derived only once for each password.</summary>
    private static readonly ScramKeyCache s_scramKeys = new();

    private readonly DatabaseConnection _connection;

    /// <summary>
    /// The last query, and the text sent for it (wrapped on a standby), so that repeating it allocates nothing.
    /// </summary>
    private (string Sql, string Text) _lastQuery = ("", "");

    /// <param name="connection">A connection that has logged in.</param>
    internal CheckSession(DatabaseConnection connection)
    {
        _connection = connection;
        IsStandby = LoginParameters.Contains(new(TargetRole.HotStandbyParameter, "on"));
    }

    internal bool IsStandby { get; }

    internal HostConnection Host => _connection.Host;

    /// <summary>The parameters that the target reported at the login.</summary>
    internal IReadOnlyList<KeyValuePair<string, string>> LoginParameters => _connection.LoginState!.Parameters;

    /// <summary>The number of columns in the last result that had any.</summary>
    internal int ColumnCount { get; private set; }

    /// <summary>Connects and logs in. Without a login, the session is null and the failure has the reason.</summary>
    internal static async Task<(CheckSession? Session, ConnectFailure? Failure)> OpenAsync(ConnectRequest request)
    {
        var (connection, failure) = await DatabaseConnection.OpenAsync(request, opened =>
            opened.LogInAsync(s_scramKeys)
        );
        return (connection is null ? null : new CheckSession(connection), failure);
    }

    /// <summary>Sends a query, whose response the caller reads from <see cref="Host"/>.</summary>
    internal void Send(string sql)
    {
        if (!ReferenceEquals(sql, _lastQuery.Sql))
            _lastQuery = (sql, IsStandby ? TargetRole.WrapForStandby(sql) : sql);
        FrontendMessages.WriteQuery(Host.Connection, _lastQuery.Text);
        Host.Send();
    }

    /// <summary>Runs a query. Returns its rows, or the error.</summary>
    internal async Task<(IReadOnlyList<string?[]> Rows, CheckResult? Failure)> QueryAsync(
        string sql,
        int maxRows = MaxRows
    )
    {
        Host.ExpectResponse();
        Send(sql);
        List<string?[]> rows = [];
        CheckResult? failure = null;
        while (await _connection.ReadMessageAsync() is var (type, body))
        {
            if (type == default)
                return (rows, CheckResult.Fail("L7RSP", "not a PostgreSQL response"));
            if (type == BackendCode.ReadyForQuery)
            {
                // After a timeout, this may be the response to an earlier query.
                if (!Host.IsExpired)
                    Host.RoundTrip.RecordResponse(Host.ResponseTime);
                return (rows, failure);
            }

            if (type == BackendCode.RowDescription && RowDescriptionMessage.TryParse(body, out var columns))
                ColumnCount = columns.Count;
            else if (type == BackendCode.DataRow && rows.Count < maxRows && DataRowMessage.TryParse(body, out var row))
                rows.Add(row.ToStrings());
            else if (type == BackendCode.ErrorResponse)
                failure ??= ErrorFields.TryParse(body, out var error)
                    ? CheckResult.Fail("L7STS", error!.Message) with
                    {
                        IsRefusal = !error.IsTransient,
                    }
                    : CheckResult.Fail("L7STS", "malformed error");
        }

        return (rows, failure ?? Host.NoResponseFailure("L7"));
    }

    public void Dispose()
    {
        if (Host.Connection.IsAlive)
            FrontendMessages.WriteTerminate(Host.Connection);
        _connection.Dispose();
    }
}
