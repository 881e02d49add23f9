namespace Dcp.SystemTests.Differential;

/// <summary>One SQL statement, with the data that must accompany it.</summary>
internal sealed record Statement(string Sql)
{
    /// <summary>Values for its parameters. A statement that has any needs the extended protocol.</summary>
    public string[] ParameterValues { get; init; } = [];

    /// <summary>The rows that follow a COPY FROM STDIN. If empty, the client sends CopyFail.</summary>
    public string? CopyData { get; init; }

    /// <summary>
    /// May reset a setting, so a Sync must follow. Otherwise the rest of the batch would see the database's value (a
    /// documented limit).
    /// </summary>
    public bool MayReset { get; init; }

    public bool ResetsInFunction => MayReset && Sql.StartsWith("select", StringComparison.Ordinal);

    /// <summary>May give another response after an earlier statement of its batch.</summary>
    public bool DependsOnBeingFirst =>
        Sql.Split(' ')
            is ["call" or "do" or "DISCARD" or "savepoint" or "release" or "rollback" or "commit", ..]
                or ["set", "local", ..];

    public static implicit operator Statement(string sql) => new(sql);

    public override string ToString() =>
        Text.Shorten(Sql)
        + (
            ParameterValues.Length == 0
                ? ""
                : $" with ({string.Join(", ", ParameterValues.Select(value => $"'{Text.Shorten(value)}'"))})"
        )
        + CopyData switch
        {
            null => "",
            "" => " <CopyFail>",
            _ => $" <{CopyData.TrimEnd()}>",
        };
}
