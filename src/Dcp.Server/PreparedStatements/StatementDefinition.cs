using System.Runtime.CompilerServices;
using Dcp.Server.Sql;

namespace Dcp.Server.PreparedStatements;

/// <summary>
/// The part of a <see cref="ClientStatement"/> that is usually equal for all clients of an application. That type
/// describes the fields.
/// </summary>
internal record struct StatementDefinition
{
    internal Statement Statement;
    internal ParseSettings? SettingsAtParse;
    internal ParseSettings? SettingsAtLastAnalysis;
    internal ParseSettings? RunSettings;
    internal byte[] ParameterTypes;

    /// <summary>The client's name for the statement; null if its <see cref="NameTable"/> has it.</summary>
    internal byte[]? LongName;

    /// <summary>Identifies the database, because an analysis holds for one catalog only.</summary>
    internal object? Catalog;
    internal long ShapeHash;
    internal int Length;
    internal LexerRules ParseRules;
    internal ParseDependencies Dependencies;
    internal bool HasDuplicateParse;

    public readonly bool Equals(StatementDefinition other) =>
        Statement == other.Statement
        && ShapeHash == other.ShapeHash
        && (LongName, Catalog, Length) == (other.LongName, other.Catalog, other.Length)
        && (ParseRules, Dependencies) == (other.ParseRules, other.Dependencies)
        && HasDuplicateParse == other.HasDuplicateParse
        && Equals(SettingsAtParse, other.SettingsAtParse)
        && Equals(SettingsAtLastAnalysis, other.SettingsAtLastAnalysis)
        && Equals(RunSettings, other.RunSettings)
        && ParameterTypes.AsSpan().SequenceEqual(other.ParameterTypes);

    public override readonly int GetHashCode() =>
        HashCode.Combine(
            RuntimeHelpers.GetHashCode(Statement),
            RuntimeHelpers.GetHashCode(Catalog),
            RuntimeHelpers.GetHashCode(LongName),
            SettingsAtParse?.GetHashCode() ?? 0
        );
}

/// <summary>The one copy of a definition in a <see cref="StatementStore"/>, with its analysis.</summary>
internal sealed class SharedDefinition(int id, in StatementDefinition value)
{
    internal readonly StatementDefinition Value = value;
    internal CachedAnalysis Analysis = new(value.ParseRules);

    internal int Id => id;

    /// <summary>The number of names that have this definition.</summary>
    internal int NameCount { get; set; }
}
