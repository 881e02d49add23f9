using Dcp.Server.Sql;

namespace Dcp.Server.Statements;

/// <summary>A client's name for a statement.</summary>
internal sealed class ClientStatement(
    ClientStatements owner,
    byte[] name,
    Statement statement,
    SqlRules prepared = default
)
{
    private KeptFacts _facts = new(prepared);

    internal ClientStatements Owner { get; } = owner;

    /// <summary>The name as the client has sent it.</summary>
    internal byte[] Name { get; } = name;

    /// <summary>
    /// The shared statement. It is replaced when the client changes settings that alter the meaning of the text.
    /// </summary>
    internal Statement Statement { get; set; } = statement;

    /// <inheritdoc cref="KeptFacts.Of"/>
    internal TextFacts FactsFor(SqlRules rules, KnownNames names) => _facts.Of(Statement.Body, rules, names);

    /// <summary>The <see cref="ResultShape"/> that the client knows.</summary>
    internal long Shape { get; set; }

    /// <summary>
    /// DEALLOCATE ALL or DISCARD ALL has removed the statement. It does not come back if later requests are skipped.
    /// </summary>
    internal bool IsGone { get; set; }
}
