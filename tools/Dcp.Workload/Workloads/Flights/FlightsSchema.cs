using Dcp.Workload.Connections;

namespace Dcp.Workload.Workloads.Flights;

/// <summary>
/// The flights schema. On PostgreSQL, keys and indexes are added after the load, which is several times faster.
/// CockroachDB stores a table by its primary key, so only the secondary index is added afterward.
/// </summary>
internal static class FlightsSchema
{
    /// <summary>Prefix of the comment that marks a table as this workload's.</summary>
    public const string CommentPrefix = "dcp workload flights";

    /// <summary>In dependency order, referenced tables first.</summary>
    public static IReadOnlyList<string> Tables { get; } =
    ["airlines", "airports", "planes", "flights", "flight_status", "seat_inventory", "flight_prices"];

    public static IEnumerable<string> GetCreateStatements(Dialect dialect)
    {
        var isCockroach = dialect == Dialect.CockroachDb;
        var textType = isCockroach ? "STRING" : "TEXT";
        var keyConstraint = isCockroach ? " PRIMARY KEY" : " NOT NULL";
        var flightConstraint = isCockroach ? " PRIMARY KEY REFERENCES flights (flight_id)" : " NOT NULL";
        string ForeignKeyClause(string target) => isCockroach ? $" NOT NULL REFERENCES {target}" : " NOT NULL";

        yield return $"CREATE TABLE airlines (airline_id UUID PRIMARY KEY DEFAULT gen_random_uuid(), name {textType} NOT NULL)";
        yield return $"""
            CREATE TABLE airports (
                airport_id UUID PRIMARY KEY DEFAULT gen_random_uuid(), airport_code {textType} NOT NULL UNIQUE,
                name {textType} NOT NULL, city {textType} NOT NULL, country {textType} NOT NULL)
            """;
        yield return $"CREATE TABLE planes (plane_id UUID PRIMARY KEY DEFAULT gen_random_uuid(), model {textType} NOT NULL, capacity INT NOT NULL)";
        yield return $"""
            CREATE TABLE flights (
                flight_id UUID{keyConstraint} DEFAULT gen_random_uuid(),
                airline_id UUID{ForeignKeyClause("airlines (airline_id)")},
                plane_id UUID{ForeignKeyClause("planes (plane_id)")},
                departure_airport UUID{ForeignKeyClause("airports (airport_id)")},
                arrival_airport UUID{ForeignKeyClause("airports (airport_id)")},
                scheduled_departure TIMESTAMPTZ NOT NULL,
                scheduled_arrival TIMESTAMPTZ NOT NULL,
                updated_at TIMESTAMPTZ NOT NULL DEFAULT now(),
                flight_number {textType},
                phase {textType} NOT NULL DEFAULT 'SCHEDULED',
                gate {textType},
                terminal {textType})
            """;
        yield return $"CREATE TABLE flight_status (flight_id UUID{flightConstraint}, status {textType} NOT NULL, updated_at TIMESTAMPTZ NOT NULL DEFAULT now())";
        yield return $"CREATE TABLE seat_inventory (flight_id UUID{flightConstraint}, seats_available INT NOT NULL, updated_at TIMESTAMPTZ NOT NULL DEFAULT now())";
        yield return $"CREATE TABLE flight_prices (flight_id UUID{flightConstraint}, price_usd DECIMAL NOT NULL, updated_at TIMESTAMPTZ NOT NULL DEFAULT now())";
    }

    /// <summary>The steps that follow the load, with descriptions for the progress display.</summary>
    public static IEnumerable<(string Step, string Sql)> GetPostLoadSteps(Dialect dialect)
    {
        if (dialect == Dialect.PostgreSql)
        {
            foreach (var table in (string[])["flights", "flight_status", "seat_inventory", "flight_prices"])
                yield return ($"primary key on {table}", $"ALTER TABLE {table} ADD PRIMARY KEY (flight_id)");
            yield return (
                "foreign keys on flights",
                """
                ALTER TABLE flights
                    ADD FOREIGN KEY (airline_id) REFERENCES airlines,
                    ADD FOREIGN KEY (plane_id) REFERENCES planes,
                    ADD FOREIGN KEY (departure_airport) REFERENCES airports,
                    ADD FOREIGN KEY (arrival_airport) REFERENCES airports
                """
            );
            foreach (var table in (string[])["flight_status", "seat_inventory", "flight_prices"])
                yield return (
                    $"foreign key on {table}",
                    $"ALTER TABLE {table} ADD FOREIGN KEY (flight_id) REFERENCES flights"
                );
        }

        yield return (
            "index on flights by route and departure",
            "CREATE INDEX flights_route ON flights (departure_airport, arrival_airport, scheduled_departure)"
        );
    }
}
