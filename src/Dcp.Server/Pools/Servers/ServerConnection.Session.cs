using Dcp.Server.Config;
using Dcp.Server.Sql;
using Dcp.Server.Statements;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <content>
/// The state of the server's session: the parameters that it reports, and those that it only knows from dcp.
/// </content>
internal sealed partial class ServerConnection
{
    internal void LoggedIn(
        IReadOnlyList<KeyValuePair<string, string>> welcome,
        int processId,
        ReadOnlyMemory<byte> cancelKey
    )
    {
        Welcome = welcome;
        _reportsCockroach = WelcomeValue("crdb_version") is not null;
        ProcessId = processId;
        CancelKey = cancelKey;
        ConnectedAt = Reactor.Now;
        var parameters = ParameterValues.Empty;
        foreach (var (name, value) in welcome)
        {
            // Skip parameters that are reported only at login: later changes would go unnoticed. They count once a
            // client has set them.
            if (IsReported(name))
                parameters = parameters.With(name, value);
        }

        Superuser = WelcomeValue(ParameterValues.Superuser);
        InRecovery = WelcomeValue(TargetRole.Recovery) is { } recovery ? recovery == "on" : null;
        Parameters = Defaults = parameters;
    }

    /// <summary>
    /// Notes the settings that connect_query has made. From now on they are the server's own, as if it had been started
    /// with them.
    /// </summary>
    internal void Settle(ParameterValues own)
    {
        Own = own;
        foreach (var (name, value) in own.Items)
            Parameters = Parameters.With(name, value);
    }

    /// <summary>
    /// Notes that the host has the required role and clients may use the server. New clients receive the parameters
    /// that it has reported.
    /// </summary>
    internal void Accepted()
    {
        // If the login began before the host or login changed, this may be a server of another database.
        if (Startup is null && CloseNeeded is null)
            Parameters = Pool.LoggedIn(Welcome, Own, Parameters);
    }

    /// <summary>Notes that the session has no state of any client any more, except for sequence values.</summary>
    internal void Cleaned()
    {
        ForgetUnreported();
        foreach (var (name, value) in Own.Items)
            Parameters = Parameters.With(name, value);
        if (Parameters.Matches(Pool.Initial))
            Parameters = Pool.Initial;
        Dirt = Dirt.None;
        Prepared = PreparedTexts.Empty;
        Channels = ChannelSet.Empty;
    }

    internal bool HasConnectQuery => Pool.Database.Config.ConnectQuery is { Length: > 0 };

    /// <summary>Drops a reply to one of <see cref="Unqueued"/>. False if that statement has failed.</summary>
    internal bool SkipUnqueued(BackendCode code)
    {
        if (code == BackendCode.CommandComplete)
            Unqueued--;

        return code
            is BackendCode.ParseComplete
                or BackendCode.BindComplete
                or BackendCode.DataRow
                or BackendCode.CommandComplete
                or BackendCode.NoticeResponse
                or BackendCode.NotificationResponse;
    }

    /// <summary>Notes that settings were rolled back to these. The server has reported what it reports.</summary>
    internal void RolledBackTo(ParameterValues before)
    {
        foreach (var (name, value) in Parameters.Items)
            before = IsReported(name) ? before.With(name, value) : before;

        Parameters = before;
    }

    internal override bool Has(ParameterValues parameters) => Dirt == Dirt.None && parameters.Matches(Parameters);

    /// <summary>Notes a parameter that the server has reported.</summary>
    internal void Follow(string name, string value)
    {
        if (name == ParameterValues.Superuser)
            Superuser = value;
        if (name == TargetRole.Recovery)
        {
            InRecovery = value == "on";
            // Posted, because the server may now be closed, which must not happen while its message is being read.
            Reactor.Post(() => DatabaseTargets.Heard(this));
        }

        if (!ParameterValues.IsFact(name))
            Parameters = Parameters.With(name, value);
    }

    /// <summary>
    /// Handles a RESET or DISCARD ALL. Parameters that the server does not report may have lost the values that dcp has
    /// set, and have to be set again.
    /// </summary>
    internal void ForgetUnreported()
    {
        foreach (var (name, _) in Parameters.Items)
        {
            if (!IsReported(name))
                Parameters = Parameters.Without(name);
        }
    }

    /// <summary>Handles the RESET of a single parameter.</summary>
    internal void ForgetUnreported(string name)
    {
        if (!IsReported(name))
            Parameters = Parameters.Without(name);
    }

    /// <summary>The server reports changes of this setting. Facts are not settings.</summary>
    internal bool IsReported(string name)
    {
        if (ParameterValues.IsFact(name) || WelcomeValue(name) is null)
            return false;
        // CockroachDB reports more parameters at login than it reports later.
        return !IsCockroach || ParameterValues.IsReportedByCockroach(name);
    }

    private bool _reportsCockroach;

    /// <summary>The server is CockroachDB, according to its entry or its own answer.</summary>
    internal bool IsCockroach =>
        Pool.Database.Config.Flavor switch
        {
            Flavor.CockroachDb => true,
            Flavor.PostgreSql => false,
            _ => _reportsCockroach,
        };

    /// <summary>
    /// The value only names the user that logged in, which is the state without SET SESSION AUTHORIZATION.
    /// </summary>
    internal bool IsOwnUser(string name, string value) =>
        name == "session_authorization" && value == (WelcomeValue(name) ?? Pool.User.Name);

    /// <summary>The value of a parameter that the server reported at its login, including facts.</summary>
    internal string? WelcomeValue(string name) => WelcomeItem(name)?.Value;

    /// <summary>The spelling in which the server reports a parameter.</summary>
    internal string ReportedName(string name) => WelcomeItem(name)?.Key ?? name;

    private KeyValuePair<string, string>? WelcomeItem(string name)
    {
        foreach (var item in Welcome)
        {
            if (string.Equals(item.Key, name, StringComparison.OrdinalIgnoreCase))
                return item;
        }

        return null;
    }

    /// <summary>Closes the least recently used prepared statements, until there are fewer than this.</summary>
    internal void CloseOldestStatements(int limit)
    {
        while (Statements.TryEvict(limit, out var evicted))
            CloseStatement(evicted);
    }

    internal void CloseStatement(Statement statement)
    {
        FrontendMessages.WriteClose(Connection!, ObjectKind.Statement, statement.ServerName);
        Replies.Sent(
            new PendingRequest
            {
                Request = Request.Close,
                IsHidden = true,
                Statement = statement,
            }
        );
    }
}
