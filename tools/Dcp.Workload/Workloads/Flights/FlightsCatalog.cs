using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Workloads.Flights;

/// <summary>
/// The IDs that the generate, update and lookup operations choose from: the small tables and a set of hot flights.
/// </summary>
internal sealed class FlightsCatalog
{
    /// <summary>Few enough for the rows to be hot, but enough that updates do not serialize.</summary>
    private const int HotFlightCount = 10_000;

    private FlightsCatalog(Guid[] airlines, Guid[] airports, Guid[] planes, Guid[] flights)
    {
        Airlines = airlines;
        Airports = airports;
        Planes = planes;
        Flights = flights;
    }

    public Guid[] Airlines { get; }

    public Guid[] Airports { get; }

    public Guid[] Planes { get; }

    public Guid[] Flights { get; }

    public static async Task<FlightsCatalog> ReadAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        return new FlightsCatalog(
            await IdsAsync("SELECT airline_id FROM airlines"),
            await IdsAsync("SELECT airport_id FROM airports"),
            await IdsAsync("SELECT plane_id FROM planes"),
            await IdsAsync($"SELECT flight_id FROM flights LIMIT {HotFlightCount}")
        );

        async Task<Guid[]> IdsAsync(string sql) =>
            [.. await connection.ReadAsync(sql, row => row.GetGuid(0), cancellation)];
    }
}
