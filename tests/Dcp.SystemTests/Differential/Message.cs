using System.Buffers;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Differential;

/// <summary>A protocol message, or a few that belong together.</summary>
internal abstract record Message
{
    internal virtual IEnumerable<Statement> Statements => [];

    internal abstract IEnumerable<Action<IBufferWriter<byte>>> Writers { get; }

    /// <summary>Replacements to try while shrinking.</summary>
    internal virtual IEnumerable<Message> Simplifications => [];

    private static IEnumerable<Action<IBufferWriter<byte>>> GetCopyWriters(Statement statement) =>
        statement.CopyData switch
        {
            null => [],
            "" => [Send.CopyFail("given up")],
            var rows => [Send.CopyData(rows), Send.CopyDone],
        };

    internal sealed record Query(params Statement[] AllStatements) : Message
    {
        /// <summary>The Query is sent inside an open batch, with no Sync before it.</summary>
        public bool JoinsBatch { get; init; }

        internal override IEnumerable<Statement> Statements => AllStatements;

        internal override IEnumerable<Action<IBufferWriter<byte>>> Writers =>
            [
                Send.Query(string.Join("; ", AllStatements.Select(statement => statement.Sql))),
                .. AllStatements.SelectMany(GetCopyWriters),
            ];

        /// <summary>If its commit fails, no command tag shows that the prepared statements were deallocated.</summary>
        internal bool MayDeallocateSilently =>
            AllStatements[^1].Sql == "deallocate all" && (JoinsBatch || AllStatements.Length > 1);

        internal override IEnumerable<Message> Simplifications =>
            (AllStatements.Length > 1 ? Shrinker.WithoutOne(AllStatements) : [])
                .Select(remaining => this with { AllStatements = remaining })
                .Concat(JoinsBatch ? [this with { JoinsBatch = false }] : []);

        public override string ToString() => string.Join("; ", AllStatements.AsEnumerable());
    }

    /// <summary>A Query that the database skips, because it follows an error in a batch.</summary>
    internal sealed record SkippedQuery(string Sql) : Message
    {
        private static readonly Run s_failingRun = new("", "select 1 / 0");

        internal override IEnumerable<Action<IBufferWriter<byte>>> Writers =>
            [.. s_failingRun.Writers, Send.Query(Sql)];

        public override string ToString() => $"{s_failingRun}  »  {Text.Shorten(Sql)}";
    }

    /// <summary>Parse, Bind, Describe and Execute.</summary>
    internal sealed record Run(string Name, Statement Statement) : Message
    {
        internal override IEnumerable<Statement> Statements => [Statement];

        // As libpq does, this sends a Sync before it learns that the statement is a COPY.
        internal override IEnumerable<Action<IBufferWriter<byte>>> Writers =>
            [
                Send.Parse(Name, Statement.Sql),
                .. new Execute(Name, Statement).Writers,
                .. Statement.CopyData is null ? [] : GetCopyWriters(Statement).Prepend(Send.Sync),
            ];

        internal override IEnumerable<Message> Simplifications =>
            Name.Length > 0 ? [this with { Name = "" }, new Parse(Name, Statement)]
            : Statement.ParameterValues.Length == 0 ? [new Query(Statement)]
            : [];

        public override string ToString() => $"Parse+Execute({Name}) {Statement}";
    }

    /// <summary>Parse, Describe and Flush, and then Bind, Describe and Execute, as postgres.js sends them.</summary>
    internal sealed record DescribeAndRun(Statement Statement) : Message
    {
        internal override IEnumerable<Statement> Statements => [Statement];

        internal override IEnumerable<Action<IBufferWriter<byte>>> Writers =>
            [Send.Parse("", Statement.Sql), Send.Describe(""), Send.Flush, .. new Execute("", Statement).Writers];

        internal override IEnumerable<Message> Simplifications => [new Run("", Statement)];

        public override string ToString() => $"Parse+Describe+Flush+Execute() {Statement}";
    }

    internal sealed record Parse(string Name, Statement Statement) : Message
    {
        internal override IEnumerable<Action<IBufferWriter<byte>>> Writers => [Send.Parse(Name, Statement.Sql)];

        public override string ToString() => $"Parse({Name}) {Text.Shorten(Statement.Sql)}";
    }

    /// <summary>Bind, Describe and Execute.</summary>
    /// <param name="Statement">The statement that the name probably stands for.</param>
    internal sealed record Execute(string Name, Statement Statement) : Message
    {
        internal override IEnumerable<Statement> Statements => [Statement];

        internal override IEnumerable<Action<IBufferWriter<byte>>> Writers =>
            [Send.Bind(Name, Statement.ParameterValues), Send.DescribePortal, Send.Execute];

        public override string ToString() => $"Execute({Name}){Statement with { Sql = "" }}";
    }

    internal sealed record Describe(string Name) : Message
    {
        internal override IEnumerable<Action<IBufferWriter<byte>>> Writers => [Send.Describe(Name)];

        public override string ToString() => $"Describe({Name})";
    }

    internal sealed record Close(string Name) : Message
    {
        internal override IEnumerable<Action<IBufferWriter<byte>>> Writers => [Send.Close(Name)];

        public override string ToString() => $"Close({Name})";
    }

    internal sealed record Flush : Message
    {
        internal override IEnumerable<Action<IBufferWriter<byte>>> Writers => [Send.Flush];

        public override string ToString() => "Flush";
    }

    internal sealed record Sync : Message
    {
        internal override IEnumerable<Action<IBufferWriter<byte>>> Writers => [Send.Sync];

        public override string ToString() => "Sync";
    }
}
