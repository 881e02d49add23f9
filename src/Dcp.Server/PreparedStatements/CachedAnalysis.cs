using System.Text;
using Dcp.Server.Sql;

namespace Dcp.Server.PreparedStatements;

/// <summary>
/// The analysis of a prepared text. It is repeated only when the schema or the lexer rules have changed.
/// </summary>
/// <param name="parseRules">The client's rules when it prepared the text.</param>
internal struct CachedAnalysis(LexerRules parseRules)
{
    private SchemaEffects? _schema;
    private LexerRules _rules;
    private SqlAnalysis _analysis;

    internal readonly bool HasValue => _schema is not null;

    /// <summary>The most recent analysis.</summary>
    internal readonly SqlAnalysis LastAnalysis => _analysis;

    /// <param name="rules">The client's rules now. A server may have parsed the text with these or the original
    /// rules.</param>
    internal SqlAnalysis Get(ReadOnlySpan<byte> body, LexerRules rules, SchemaEffects schema)
    {
        if (!ReferenceEquals(schema, _schema) || rules != _rules)
            Set(
                SqlAnalysis.Analyze(
                    body,
                    IsAffectedByRules(body, rules ^ parseRules) ? rules | LexerRules.Uncertain : rules,
                    schema
                ),
                rules,
                schema
            );

        return _analysis;
    }

    internal void Set(in SqlAnalysis analysis, LexerRules rules, SchemaEffects schema) =>
        (_analysis, _rules, _schema) = (analysis, rules, schema);

    private static bool IsAffectedByRules(ReadOnlySpan<byte> body, LexerRules changedRules) =>
        (changedRules & (LexerRules.BackslashEscapes | LexerRules.Uncertain)) != 0
        || (changedRules != 0 && !Ascii.IsValid(body));
}
