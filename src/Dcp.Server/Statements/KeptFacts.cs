using System.Text;
using Dcp.Server.Sql;

namespace Dcp.Server.Statements;

/// <summary>The facts of a prepared text. They are read again only when the database's names have changed.</summary>
/// <param name="prepared">The client's rules when it prepared the text.</param>
internal struct KeptFacts(SqlRules prepared)
{
    private KnownNames? _names;
    private SqlRules _rules;
    private TextFacts _facts;

    /// <summary>The facts as they were last read.</summary>
    internal readonly TextFacts Last => _facts;

    /// <param name="rules">The client's rules now. A server may have prepared the text by either.</param>
    internal TextFacts Of(ReadOnlySpan<byte> body, SqlRules rules, KnownNames names)
    {
        if (!ReferenceEquals(names, _names) || rules != _rules)
            Keep(
                TextFacts.Of(body, DependsOn(body, rules ^ prepared) ? rules | SqlRules.Unsure : rules, names),
                rules,
                names
            );

        return _facts;
    }

    internal void Keep(in TextFacts facts, SqlRules rules, KnownNames names) =>
        (_facts, _rules, _names) = (facts, rules, names);

    private static bool DependsOn(ReadOnlySpan<byte> body, SqlRules change) =>
        (change & (SqlRules.Backslashes | SqlRules.Unsure)) != 0 || (change != 0 && !Ascii.IsValid(body));
}
