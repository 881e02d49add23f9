namespace Dcp.Server.Sql;

/// <summary>The facts that only some texts have. Immutable once they are read. Any thread.</summary>
internal sealed class TextDetails
{
    /// <summary>The changes of settings and transactions in the text itself, in order.</summary>
    internal SessionStep[] Steps { get; init; } = [];

    /// <summary>The settings that the code behind the text may change.</summary>
    internal string[] Settings { get; init; } = [];

    internal Mention[] Mentions { get; init; } = [];

    /// <summary>The name in a text that is a single DEALLOCATE of one statement; null for all others.</summary>
    internal byte[]? Deallocates { get; init; }

    /// <summary>The changes of the schema, other than those of temporary objects without effects.</summary>
    internal SchemaChange[] Changes { get; init; } = [];

    /// <summary>Keys of names that the text may call, and that the database did not have when it was asked.</summary>
    internal ulong[] Unknown { get; init; } = [];

    /// <inheritdoc cref="TextFacts.MayReset"/>
    internal bool MayReset { get; init; }

    /// <summary>The reason to look at a session after this text; null if it leaves nothing.</summary>
    internal Cause? Cause { get; init; }
}

/// <summary>A statement that costs a question or a cleaning, and the reason in words.</summary>
/// <param name="Why">The rest of a sentence about the statement: "calls f, which runs EXECUTE".</param>
internal sealed record Cause(KnownShape Statement, string Why);
