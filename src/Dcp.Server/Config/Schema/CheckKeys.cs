using Dcp.Wire.Authentication;

namespace Dcp.Server.Config.Schema;

/// <summary>The keys of a check, for every model that has one.</summary>
internal static class CheckKeys
{
    private static readonly IntegerKind s_countKind = new(1, 1000);

    /// <param name="get">A model's check.</param>
    /// <param name="set">The model with another check.</param>
    public static IReadOnlyList<Key<TModel>> For<TModel>(
        Func<TModel, CheckConfig> get,
        Func<TModel, CheckConfig, TModel> set
    )
        where TModel : class
    {
        Factory<TModel> factory = new(get, set);
        return [.. factory.CreateScheduleKeys(), .. factory.CreateRequestKeys()];
    }

    private sealed class Factory<TModel>(Func<TModel, CheckConfig> get, Func<TModel, CheckConfig, TModel> set)
        where TModel : class
    {
        /// <summary>Creates the keys for the kind of check, its intervals, and the rise and fall counts.</summary>
        internal Key<TModel>[] CreateScheduleKeys() =>
            [
                Key(
                    "check",
                    ValueKinds.Check,
                    (c, v) => c with { Method = v },
                    "`tcp` (or a bare `check`) connects, `pgsql` starts a login, `query` runs a query, `http` sends a GET."
                ),
                Key(
                    "inter",
                    ValueKinds.CheckDuration,
                    (c, v) => c with { Interval = v },
                    "Check interval. Default: 2s."
                ),
                Key(
                    "fastinter",
                    ValueKinds.CheckDuration,
                    (c, v) => c with { FastInterval = v },
                    "Check interval while the host is going up or down."
                ),
                Key(
                    "downinter",
                    ValueKinds.CheckDuration,
                    (c, v) => c with { DownInterval = v },
                    "Interval while the host is down."
                ),
                Key(
                    "rise",
                    s_countKind,
                    (c, v) => c with { Rise = v },
                    "Consecutive successful checks that mark a host up. Default: 2."
                ),
                Key(
                    "fall",
                    s_countKind,
                    (c, v) => c with { Fall = v },
                    "Consecutive failed checks that mark a host down. Default: 3."
                ),
                Key(
                    "check_timeout",
                    ValueKinds.CheckDuration,
                    (c, v) => c with { Timeout = v },
                    "Timeout for a whole check. Default: inter plus its round trips."
                ),
            ];

        /// <summary>Creates the keys for a check's request and expected result, and for the agent check.</summary>
        internal Key<TModel>[] CreateRequestKeys() =>
            [
                Key(
                    "check_user",
                    ValueKinds.Text,
                    (c, v) => c with { User = v },
                    "User for `pgsql` and `query` checks."
                ),
                Key(
                    "check_password",
                    ValueKinds.Text,
                    (c, v) => c with { Password = v is null ? null : UserSecret.Parse(v) },
                    "Password for `query` checks."
                ),
                Key(
                    "check_dbname",
                    ValueKinds.Text,
                    (c, v) => c with { DbName = v },
                    "Database for `pgsql` or `query` checks."
                ),
                Key(
                    "check_query",
                    ValueKinds.Query,
                    (c, v) => c with { Query = v ?? "" },
                    "Query for `query` checks. Default: `SELECT 1`."
                ),
                Key(
                    "check_expect",
                    ValueKinds.Text,
                    (c, v) => c with { ExpectedValue = v },
                    "Text that the result's first value must equal. By default, any result passes."
                ),
                Key(
                    "check_status",
                    new IntegerKind(100, 599),
                    (c, v) => c with { ExpectedStatus = v },
                    "Expected HTTP status. Default: 200 to 399."
                ),
                Key(
                    "agent_port",
                    ValueKinds.Port,
                    (c, v) => c with { AgentPort = v },
                    "Port of an HAProxy-style agent that replies up, down, drain, maint, ready, N% or maxconn:N."
                ),
                Key(
                    "agent_inter",
                    ValueKinds.CheckDuration,
                    (c, v) => c with { AgentInterval = v },
                    "Agent check interval. Default: 2s."
                ),
            ];

        private EntryKey<TModel, T> Key<T>(
            string name,
            ValueKind<T> kind,
            Func<CheckConfig, T, CheckConfig> change,
            string description
        ) => new(name, kind, (model, value) => set(model, change(get(model), value)), description);
    }
}
