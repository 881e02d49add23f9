using Dcp.Server.Sql;

namespace Dcp.Server.PreparedStatements;

/// <summary>A <see cref="ClientStatement"/> on its way to another process.</summary>
internal sealed record TransferredStatement(byte[] Name, byte[] Body, string? SettingsKey)
{
    internal LexerRules ParseRules { get; init; }

    internal ParseSettings? SettingsAtParse { get; init; }

    internal ParseSettings? SettingsAtLastAnalysis { get; init; }

    internal long ShapeHash { get; init; }

    internal byte[] ParameterTypes { get; init; } = [];

    internal static TransferredStatement From(ClientStatement source) =>
        new(source.Name.ToArray(), source.Statement.Body, source.Statement.SettingsKey)
        {
            ParseRules = source.ParseRules,
            SettingsAtParse = source.SettingsAtParse,
            SettingsAtLastAnalysis = source.SettingsAtLastAnalysis,
            ShapeHash = source.ShapeHash,
            ParameterTypes = source.ParameterTypes,
        };

    internal void AddTo(ClientStatements owner, StatementTable table)
    {
        var statement = owner.Create(Name, table.Intern(Body, SettingsKey), ParseRules);
        statement.Dependencies = ParseDependencyScan.Find(Body, ParseRules);
        (statement.SettingsAtParse, statement.SettingsAtLastAnalysis) = (SettingsAtParse, SettingsAtLastAnalysis);
        (statement.ShapeHash, statement.ParameterTypes) = (ShapeHash, ParameterTypes);
        owner.Add(statement);
    }
}
