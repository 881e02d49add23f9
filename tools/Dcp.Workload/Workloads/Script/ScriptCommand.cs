using System.Collections.Immutable;
using Dcp.Workload.Connections;

namespace Dcp.Workload.Workloads.Script;

/// <summary>One command of a script. Immutable, so that all clients can share it.</summary>
/// <param name="Line">The line number, starting at 1.</param>
internal closed record ScriptCommand(int Line)
{
    /// <summary>Variables that must already be set.</summary>
    public abstract IEnumerable<string> RequiredVariables { get; }

    /// <summary>This command and all nested ones.</summary>
    public virtual IEnumerable<ScriptCommand> Flatten() => [this];

    internal sealed record Set(int Line, string Name, Expression Expression, IReadOnlyList<string> Variables)
        : ScriptCommand(Line)
    {
        public override IEnumerable<string> RequiredVariables => Variables;
    }

    /// <param name="Variable">Holds the duration if <paramref name="Amount"/> is null.</param>
    internal sealed record Sleep(int Line, double? Amount, string? Variable, TimeSpan Unit) : ScriptCommand(Line)
    {
        public override IEnumerable<string> RequiredVariables => Variable is null ? [] : [Variable];
    }

    /// <param name="Variables">Variables for the statement's parameters, in order.</param>
    /// <param name="VariablePrefix">
    /// Prefix of the variables that receive the result's columns; null to discard the result.
    /// </param>
    /// <param name="Boundary">Effect on the transaction.</param>
    /// <param name="AcceptsAnyRowCount">
    /// Accepts any number of rows. The last row sets the variables; with no rows they stay unset.
    /// </param>
    internal sealed record Sql(
        int Line,
        Statement Statement,
        ImmutableArray<string> Variables,
        string? VariablePrefix,
        TransactionBoundary Boundary,
        bool AcceptsAnyRowCount = false
    ) : ScriptCommand(Line)
    {
        /// <summary>The names after a colon in quotes. pgbench replaces those that are variables.</summary>
        public ImmutableArray<string> QuotedNames { get; init; } = [];

        /// <summary>The error for a variable in quotes, which cannot be a parameter; null if there is none.</summary>
        public string? FindQuotedVariable(Func<string, bool> isVariable) =>
            QuotedNames.FirstOrDefault(isVariable) is { } name
                ? $"variable :{name} is in quotes, where pgbench replaces it but dcp cannot; "
                    + $"write it outside, as in 'user' || :{name}"
                : null;

        public override IEnumerable<string> RequiredVariables => Variables;
    }

    /// <summary>A sync point in a pipeline, which ends the implicit transaction before it.</summary>
    internal sealed record Sync(int Line) : ScriptCommand(Line)
    {
        public override IEnumerable<string> RequiredVariables => [];
    }

    /// <param name="Branches">The first branch whose condition is true runs. The last condition is always true.</param>
    internal sealed record If(int Line, IReadOnlyList<Branch> Branches) : ScriptCommand(Line)
    {
        public override IEnumerable<string> RequiredVariables => Branches.SelectMany(branch => branch.Variables);

        public override IEnumerable<ScriptCommand> Flatten() =>
            [this, .. Branches.SelectMany(branch => branch.Commands).SelectMany(command => command.Flatten())];
    }

    /// <summary>SQL commands that are sent together, and the variable assignments between them.</summary>
    internal sealed record Pipeline(int Line, IReadOnlyList<ScriptCommand> Commands) : ScriptCommand(Line)
    {
        /// <summary>The statements of the pipeline's SQL commands, in order.</summary>
        public IReadOnlyList<Statement> Statements { get; } = [.. Commands.OfType<Sql>().Select(sql => sql.Statement)];

        public override IEnumerable<string> RequiredVariables => [];

        public override IEnumerable<ScriptCommand> Flatten() => [this, .. Commands];
    }

    /// <param name="Variables">Variables in the condition.</param>
    internal sealed record Branch(
        Expression Condition,
        IReadOnlyList<string> Variables,
        ImmutableArray<ScriptCommand> Commands
    );
}

/// <summary>Effect of a statement on its transaction.</summary>
internal enum TransactionBoundary
{
    None,

    /// <summary>BEGIN or START TRANSACTION.</summary>
    Begins,

    /// <summary>COMMIT, END, ROLLBACK or ABORT.</summary>
    Ends,
}
