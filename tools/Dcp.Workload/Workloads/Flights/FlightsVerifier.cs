using Npgsql;

namespace Dcp.Workload.Workloads.Flights;

/// <summary>
/// Verifies that each flight has one row in each related table, with values that the transactions can produce.
/// </summary>
internal sealed class FlightsVerifier(NpgsqlConnection connection)
{
    /// <summary>The cap in <see cref="FlightsStatements.UpdateInventory"/>.</summary>
    private const long MaxSeats = 1_000_000_000;

    private static readonly string[] Statuses = ["on_time", "delayed", "cancelled"];

    public Task<IReadOnlyList<WorkloadCheck>> RunAsync(CancellationToken cancellation) =>
        VerificationQueries.RunAsync(connection, queries => CheckAsync(queries, cancellation), cancellation);

    private static async Task CheckAsync(VerificationQueries queries, CancellationToken cancellation)
    {
        var flightCount = await queries.CountAsync("SELECT count(*) FROM flights", cancellation);
        foreach (var table in (string[])["flight_status", "seat_inventory", "flight_prices"])
        {
            var rowCount = await queries.CountAsync($"SELECT count(*) FROM {table}", cancellation);
            await queries.CheckAsync(
                $"every flight has exactly one row in {table}",
                flightCount,
                $"""
                SELECT f.flight_id::TEXT || ', ' || count(c.flight_id)::TEXT || ' rows'
                FROM flights AS f LEFT JOIN {table} AS c ON c.flight_id = f.flight_id GROUP BY f.flight_id HAVING count(c.flight_id) <> 1
                """,
                cancellation
            );
            await queries.CheckAsync(
                $"every row in {table} belongs to a flight",
                rowCount,
                $"SELECT c.flight_id::TEXT FROM {table} AS c LEFT JOIN flights AS f ON f.flight_id = c.flight_id WHERE f.flight_id IS NULL",
                cancellation
            );
        }

        await queries.CheckAsync(
            $"every status is one of {string.Join(", ", Statuses)}",
            flightCount,
            SelectNotIn("flight_status", "status", Statuses),
            cancellation
        );
        await queries.CheckAsync(
            $"every phase is one of {string.Join(", ", FlightPhase.All)}",
            flightCount,
            SelectNotIn("flights", "phase", FlightPhase.All),
            cancellation
        );
        await queries.CheckAsync(
            $"seat counts are between 0 and {MaxSeats:N0}",
            flightCount,
            $"SELECT flight_id::TEXT || ', ' || seats_available::TEXT FROM seat_inventory WHERE seats_available NOT BETWEEN 0 AND {MaxSeats}",
            cancellation
        );
        await queries.CheckAsync(
            "prices are greater than 0",
            flightCount,
            "SELECT flight_id::TEXT || ', ' || price_usd::TEXT FROM flight_prices WHERE price_usd <= 0",
            cancellation
        );
    }

    private static string SelectNotIn(string table, string column, IReadOnlyList<string> allowed) =>
        $"SELECT flight_id::TEXT || ', ' || {column} FROM {table} WHERE {column} NOT IN ({string.Join(", ", allowed.Select(a => $"'{a}'"))})";
}
