using System.Globalization;

namespace Dcp.Tests.Simulation.Commits;

internal enum StatementKind
{
    Begin,
    Commit,
    Rollback,
    Savepoint,
    Release,
    RollbackTo,
    Insert,

    /// <summary>COPY FROM STDIN, which inserts its token after the last data.</summary>
    Copy,

    /// <summary>The second phase of a two-phase commit. Its token records that it has taken effect.</summary>
    CommitPrepared,

    /// <summary>A read that always returns the same row, so that it can be replayed.</summary>
    Read,

    /// <summary>A read that never returns the same row twice, so that a replay differs.</summary>
    ChangingRead,

    /// <summary>A SELECT that inserts its token, although the catalog shows no write.</summary>
    HiddenWrite,

    /// <summary>A procedure that inserts its token, commits, and then inserts the next token.</summary>
    Call,
    Set,
    Deallocate,
}

/// <summary>A statement that clients send and the database understands.</summary>
/// <param name="Token">Identifies a read or a write. No two statements in a world have the same one.</param>
/// <param name="Name">The rest of the text, such as the name of a savepoint.</param>
internal sealed record Statement(StatementKind Kind, int Token = 0, string Name = "")
{
    internal const string TokenParameter = "$1";

    private const string PrepareSql = "prepare transaction 'x'";

    /// <summary>The first phase makes the writes durable and ends the block, so it has the rules of a COMMIT.</summary>
    internal static readonly Statement Prepare = new(StatementKind.Commit, Name: "prepare");

    /// <summary>The text before the token or the name. A longer prefix comes before a shorter one.</summary>
    private static readonly (StatementKind Kind, string Prefix)[] s_prefixes =
    [
        (StatementKind.Begin, "begin"),
        (StatementKind.CommitPrepared, "commit prepared '"),
        (StatementKind.Commit, "commit"),
        (StatementKind.Copy, "copy ledger from stdin where id = "),
        (StatementKind.RollbackTo, "rollback to savepoint "),
        (StatementKind.Rollback, "rollback"),
        (StatementKind.Savepoint, "savepoint "),
        (StatementKind.Release, "release savepoint "),
        (StatementKind.Insert, "insert into ledger select "),
        (StatementKind.Read, "select * from prices where id = "),
        (StatementKind.ChangingRead, "select * from stock where id = "),
        (StatementKind.HiddenWrite, "select * from audited where id = "),
        (StatementKind.Call, "call commit_inside("),
        (StatementKind.Set, "set app.tenant to "),
        (StatementKind.Deallocate, "deallocate "),
    ];

    internal bool IsTransactionControl => Kind <= StatementKind.RollbackTo;

    /// <summary>The tag of a successful statement without rows.</summary>
    internal string Tag =>
        Kind switch
        {
            StatementKind.Commit when this == Prepare => "PREPARE TRANSACTION",
            StatementKind.CommitPrepared => "COMMIT PREPARED",
            StatementKind.RollbackTo => "ROLLBACK",
            StatementKind.Insert => "INSERT 0 1",
            StatementKind.Copy => "COPY 1",
            _ => Kind.ToString().ToUpperInvariant(),
        };

    internal bool HasRows => Kind is StatementKind.Read or StatementKind.ChangingRead or StatementKind.HiddenWrite;

    /// <summary>The statement reads or writes data, so it may take time or fail.</summary>
    internal bool UsesData => Kind is >= StatementKind.Insert and <= StatementKind.Call;

    /// <summary>The tokens that it inserts.</summary>
    internal int[] Writes =>
        Kind switch
        {
            StatementKind.Insert or StatementKind.HiddenWrite or StatementKind.Copy or StatementKind.CommitPrepared =>
            [
                Token,
            ],
            StatementKind.Call => [Token, Token + 1],
            _ => [],
        };

    internal string Sql => Format(UsesData ? $"{Token}" : Name);

    /// <summary>The text with a parameter for the token, which lets clients share a prepared statement.</summary>
    internal string ParameterizedSql => Format(UsesData ? TokenParameter : Name);

    /// <summary>Returns null for any other SQL. The token of a text with a parameter is 0.</summary>
    internal static Statement? Parse(string sql)
    {
        if (sql == PrepareSql)
            return Prepare;
        foreach (var (kind, prefix) in s_prefixes)
        {
            if (!sql.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))
                continue;
            var argument = sql[prefix.Length..].Trim(' ', '"', '\'', ')');
            return int.TryParse(argument, CultureInfo.InvariantCulture, out var token)
                ? new(kind, token)
                : new(kind, Name: argument);
        }

        return null;
    }

    private string Format(string argument)
    {
        var prefix = s_prefixes.First(item => item.Kind == Kind).Prefix;
        return Kind switch
        {
            StatementKind.Commit when this == Prepare => PrepareSql,
            StatementKind.CommitPrepared => $"{prefix}{argument}'",
            StatementKind.Call => $"{prefix}{argument})",
            _ => $"{prefix.TrimEnd()} {argument}".TrimEnd(),
        };
    }
}
