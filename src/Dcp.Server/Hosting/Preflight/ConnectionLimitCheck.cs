using System.Globalization;
using Dcp.Server.Config;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Hosting;

/// <summary>
/// Compares the number of connections that the pools of all databases can open to one server with the server's limit.
/// </summary>
internal static class ConnectionLimitCheck
{
    /// <summary>PostgreSQL's default, without the connections reserved for superusers.</summary>
    private const int DefaultServerLimit = 97;

    /// <summary>Queries the number of connections available to ordinary users.</summary>
    private const string LimitSql = """
        SELECT sum(CASE name WHEN 'max_connections' THEN setting::int ELSE -setting::int END)
        FROM pg_catalog.pg_settings
        WHERE name IN ('max_connections', 'superuser_reserved_connections', 'reserved_connections')
        """;

    /// <param name="login">Queries the limit of servers that have an entry with a user and a password; null to assume
    /// PostgreSQL's default.</param>
    internal static async Task<IReadOnlyList<ConfigProblem>> CheckAsync(DcpConfig config, DirectLogin? login)
    {
        List<ConfigProblem> problems = [];
        foreach (var group in HostGroup.CreateAll(config))
        {
            if (group.Entries.Any(entry => !entry.Dialect.HasActivityViews))
                continue;
            var (serverLimit, reason) = login is null ? (null, null) : await QueryLimitAsync(config, login, group);
            if (reason is not null)
                Add(ProblemSeverity.Note, $"could not read max_connections from {group.Name}: {reason}");
            var poolConnections = group.CountMaxConnections(config);
            var hostLimit = group.GetHostLimit(config.Pooler);
            var maxConnections =
                hostLimit > 0 && (poolConnections is null || poolConnections > hostLimit) ? hostLimit : poolConnections;
            if (maxConnections <= (serverLimit ?? DefaultServerLimit))
                continue;
            var countText = maxConnections?.ToString(CultureInfo.InvariantCulture) ?? "any number of";
            var entriesText = group.Entries.Count == 1 ? "1 entry" : $"{group.Entries.Count} entries";
            var text =
                $"{group.Name}: the pools of {entriesText} may open {countText} connections, assuming one user each";
            if (serverLimit is { } knownLimit)
                Add(
                    ProblemSeverity.Warning,
                    $"{text}; the server allows {knownLimit}: set max_host_connections = {knownLimit}"
                );
            else
                Add(
                    ProblemSeverity.Note,
                    $"{text}; if the server's max_connections is lower, set max_host_connections"
                        + " ('dcp check --ask' queries the server)"
                );

            void Add(ProblemSeverity severity, string message) =>
                problems.Add(new ConfigProblem(severity, group.Entries[0].At.File, group.Entries[0].At.Line, message));
        }

        return problems;
    }

    private static async Task<(int? Limit, string? Reason)> QueryLimitAsync(
        DcpConfig config,
        DirectLogin login,
        HostGroup group
    )
    {
        if (group.Entries.FirstOrDefault(HasPassword) is not { } loginEntry)
            return (null, "none of its entries has a user with a password");
        var (session, outcome) = await login.OpenAsync(loginEntry, loginEntry.User!);
        if (session is null)
            return (null, outcome.FailureReason);
        using (session)
        {
            var (rows, failure) = await session.QueryAsync(LimitSql);
            return rows is [[var text]] && int.TryParse(text, CultureInfo.InvariantCulture, out var serverLimit)
                ? (serverLimit, null)
                : (null, failure?.Info ?? "the result is not a number");
        }

        bool HasPassword(DatabaseConfig entry) =>
            entry.User is { } user
            && (
                entry.PasswordSource.IsSet
                || (entry.Password ?? config.Secrets.Find(user))?.Kind is SecretKind.Plain or SecretKind.NoPassword
            );
    }
}
