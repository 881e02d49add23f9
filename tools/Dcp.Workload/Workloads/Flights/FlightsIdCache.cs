using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Workloads.Flights;

/// <summary>
/// The IDs that the generate, update and lookup operations choose from: the small tables and a set of hot flights.
/// </summary>
internal sealed class FlightsIdCache
{
    /// <summary>Few enough for the rows to be hot, but enough that updates do not serialize.</summary>
    private const int HotFlightCount = 10_000;

    private FlightsIdCache(Guid[] airlines, Guid[] airports, Guid[] planes, Guid[] flights)
    {
        AirlineIds = airlines;
        AirportIds = airports;
        PlaneIds = planes;
        HotFlightIds = flights;
    }

    public Guid[] AirlineIds { get; }

    public Guid[] AirportIds { get; }

    public Guid[] PlaneIds { get; }

    public Guid[] HotFlightIds { get; }

    public static async Task<FlightsIdCache> ReadAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        return new FlightsIdCache(
            await ReadIdsAsync("SELECT airline_id FROM airlines"),
            await ReadIdsAsync("SELECT airport_id FROM airports"),
            await ReadIdsAsync("SELECT plane_id FROM planes"),
            await ReadIdsAsync($"SELECT flight_id FROM flights LIMIT {HotFlightCount}")
        );

        async Task<Guid[]> ReadIdsAsync(string sql) =>
            [.. await connection.QueryRowsAsync(sql, row => row.GetGuid(0), cancellation)];
    }
}
