using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Workloads.Flights;

/// <summary>
/// Loads the tables in batches, with the server generating the rows from a list of IDs. Flight i gets the i-th
/// combination of airline, departure airport, arrival airport and plane, so a million flights cover all combinations.
/// </summary>
internal sealed class FlightsLoader(NpgsqlConnection connection, Dialect dialect, FlightsReferenceData referenceData)
{
    // Uses div() and explicit integer widths, because the two dialects disagree about / on integers.
    private const string InsertFlights = """
        INSERT INTO flights (flight_id, airline_id, plane_id, departure_airport, arrival_airport, scheduled_departure, scheduled_arrival)
        SELECT
            s.id,
            ($3::UUID[])[(1 + s.i % 5)::INT],
            ($4::UUID[])[(1 + div(s.i, 2000) % 500)::INT],
            ($5::UUID[])[(1 + div(s.i, 5) % 20)::INT],
            ($5::UUID[])[(1 + div(s.i, 100) % 20)::INT],
            s.departure,
            s.departure + INTERVAL '1 hour' + random() * INTERVAL '7 hours'
        FROM (
            SELECT u.id, u.n - 1 + $2::INT8 AS i, now() + random() * INTERVAL '7 days' AS departure
            FROM unnest($1::UUID[]) WITH ORDINALITY AS u (id, n)) AS s
        """;

    private const string InsertStatus =
        "INSERT INTO flight_status (flight_id, status) SELECT u.id, 'on_time' FROM unnest($1::UUID[]) AS u (id)";

    private const string InsertSeats = """
        INSERT INTO seat_inventory (flight_id, seats_available)
        SELECT u.id, div(($3::INT8[])[(1 + div(u.n - 1 + $2::INT8, 2000) % 500)::INT], 2)::INT
        FROM unnest($1::UUID[]) WITH ORDINALITY AS u (id, n)
        """;

    private const string InsertPrices = """
        INSERT INTO flight_prices (flight_id, price_usd)
        SELECT u.id, round((50 + 450 * random())::DECIMAL, 2) FROM unnest($1::UUID[]) AS u (id)
        """;

    /// <summary>Rows per statement. CockroachDB needs small transactions.</summary>
    private int BatchSize => dialect == Dialect.CockroachDb ? 5_000 : 50_000;

    public async Task LoadAsync(long flightCount, IProgress<string> progress, CancellationToken cancellation)
    {
        await LoadReferenceAsync(cancellation);
        for (long firstIndex = 0; firstIndex < flightCount; firstIndex += BatchSize)
        {
            Guid[] ids =
            [
                .. Enumerable.Range(0, (int)Math.Min(BatchSize, flightCount - firstIndex)).Select(_ => Guid.NewGuid()),
            ];
            await connection.RunAsync(
                InsertFlights,
                cancellation,
                Parameter(ids),
                Parameter(firstIndex),
                Parameter(referenceData.AirlineIds),
                Parameter(referenceData.PlaneIds),
                Parameter(referenceData.AirportIds)
            );
            await connection.RunAsync(InsertStatus, cancellation, Parameter(ids));
            await connection.RunAsync(
                InsertSeats,
                cancellation,
                Parameter(ids),
                Parameter(firstIndex),
                Parameter(referenceData.PlaneCapacities)
            );
            await connection.RunAsync(InsertPrices, cancellation, Parameter(ids));
            progress.Report($"loaded {firstIndex + ids.Length:N0} of {flightCount:N0} flights");
        }
    }

    private async Task LoadReferenceAsync(CancellationToken cancellation)
    {
        await connection.RunAsync(
            "INSERT INTO airlines (airline_id, name) SELECT * FROM unnest($1::UUID[], $2::TEXT[])",
            cancellation,
            Parameter(referenceData.AirlineIds),
            Parameter(referenceData.AirlineNames)
        );
        await connection.RunAsync(
            "INSERT INTO airports (airport_id, airport_code, name, city, country) SELECT * FROM unnest($1::UUID[], $2::TEXT[], $3::TEXT[], $4::TEXT[], $5::TEXT[])",
            cancellation,
            Parameter(referenceData.AirportIds),
            Parameter(referenceData.AirportCodes),
            Parameter(referenceData.AirportNames),
            Parameter(referenceData.AirportCities),
            Parameter(referenceData.AirportCountries)
        );
        await connection.RunAsync(
            "INSERT INTO planes (plane_id, model, capacity) SELECT * FROM unnest($1::UUID[], $2::TEXT[], $3::INT8[])",
            cancellation,
            Parameter(referenceData.PlaneIds),
            Parameter(referenceData.PlaneModels),
            Parameter(referenceData.PlaneCapacities)
        );
    }

    private static NpgsqlParameter<T> Parameter<T>(T value) => new() { TypedValue = value };
}
