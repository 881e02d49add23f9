using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Workloads.Flights;

internal sealed class FlightsInitializer(
    NpgsqlConnection connection,
    Dialect dialect,
    long flightCount,
    IProgress<string> progress
)
    : TableInitializer(
        connection,
        dialect,
        progress,
        FlightsSchema.CommentPrefix,
        flightCount,
        "flights",
        schemaVersion: 2
    )
{
    private readonly long _flightCount = flightCount;

    protected override IReadOnlyList<string> Tables => FlightsSchema.Tables;

    protected override string MainTable => "flights";

    protected override async Task CreateAsync(CancellationToken cancellation)
    {
        foreach (var sql in FlightsSchema.GetCreateStatements(Dialect))
            await ExecuteAsync(sql, cancellation);
    }

    protected override Task LoadAsync(CancellationToken cancellation) =>
        new FlightsLoader(Connection, Dialect, new FlightsReferenceData(new Random())).LoadAsync(
            _flightCount,
            Progress,
            cancellation
        );

    protected override IEnumerable<(string Step, string Sql)> GetPostLoadSteps() =>
        FlightsSchema.GetPostLoadSteps(Dialect);
}
