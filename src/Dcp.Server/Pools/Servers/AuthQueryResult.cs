using Dcp.Wire.Authentication;

namespace Dcp.Server.Pools;

/// <summary>The response of auth_query: a row with a name and a secret, or none.</summary>
internal sealed class AuthQueryResult
{
    private const int ExpectedColumns = 2;

    /// <summary>The user's name in the database; null if there is no such user.</summary>
    internal string? UserName { get; private init; }

    /// <summary>The user's secret. With NULL, no login that needs a password succeeds.</summary>
    internal UserSecret Secret { get; private init; } = UserSecret.NoPassword;

    /// <summary>The reason why the response is invalid; null if it is valid.</summary>
    internal string? Problem { get; private init; }

    internal static AuthQueryResult Parse(ServerQueryResult result)
    {
        if (result.ColumnCount is { } count and not ExpectedColumns)
            return new AuthQueryResult { Problem = $"expected {ExpectedColumns} columns from auth_query, not {count}" };
        // Functions such as PgBouncer's example return NULL for an unknown user. As in PgBouncer, the last of several
        // rows counts.
        return result.Rows.FindLast(row => row is [not null, _]) is [{ } name, var secret]
            ? new AuthQueryResult { UserName = name, Secret = UserSecret.Parse(secret) }
            : new AuthQueryResult();
    }
}
