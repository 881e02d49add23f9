using Dcp.Workload.Connections;

namespace Dcp.Workload.Workloads.Flights;

/// <summary>
/// Individual user actions: a planner publishes a flight, a control center changes one, and a display or application
/// looks one up or lists a route. Used by one client.
/// </summary>
internal sealed class FlightsInteractions(
    FlightsIdCache idCache,
    FlightsStatements statements,
    bool isPointLookup,
    Random random,
    TimeProvider time
)
{
    private const string Terminals = "ABCDE";

    /// <summary>Inserts a flight in the next seven days, with its status, seats and price, in one statement.</summary>
    public async Task GenerateAsync(WorkloadConnection connection, CancellationToken cancellation)
    {
        var command = await connection.GetCommandAsync(statements.InsertFlight, cancellation);
        var fromIndex = random.Next(idCache.AirportIds.Length);
        var toIndex = (fromIndex + random.Next(1, idCache.AirportIds.Length)) % idCache.AirportIds.Length;
        var departure = Now().AddMinutes(random.Next(7 * 24 * 60));
        var terminal = Terminals[random.Next(Terminals.Length)];
        command
            .SetParameter(0, Pick(idCache.AirlineIds))
            .SetParameter(1, Pick(idCache.PlaneIds))
            .SetParameter(2, idCache.AirportIds[fromIndex])
            .SetParameter(3, idCache.AirportIds[toIndex])
            .SetParameter(4, departure)
            .SetParameter(5, departure.AddMinutes(random.Next(60, 480)))
            .SetParameter(6, $"{Terminals[random.Next(Terminals.Length)]}{random.Next(1, 10_000):0000}")
            .SetParameter(7, NextGate(terminal))
            .SetParameter(8, terminal.ToString());
        await command.ExecuteNonQueryAsync(cancellation);
    }

    /// <summary>
    /// Reads a flight, changes its times, gate, plane or phase, and writes it back, in one explicit transaction.
    /// </summary>
    public async Task UpdateAsync(WorkloadConnection connection, CancellationToken cancellation)
    {
        var id = Pick(idCache.HotFlightIds);
        var select = await connection.GetCommandAsync(statements.LockFlight, cancellation);
        var flights = await select
            .SetParameter(0, id)
            .QueryRowsAsync(
                row => new FlightRow(
                    row.GetGuid(0),
                    row.GetString(1),
                    row.IsDBNull(2) ? null : row.GetString(2),
                    row.GetDateTime(3),
                    row.GetDateTime(4)
                ),
                cancellation
            );
        if (flights is not [var currentRow])
            return;
        var row = ApplyRandomChange(currentRow);
        var update = await connection.GetCommandAsync(statements.WriteFlight, cancellation);
        update
            .SetParameter(0, id)
            .SetParameter(1, row.PlaneId)
            .SetParameter(2, row.Phase)
            .SetParameter(3, row.Gate)
            .SetParameter(4, row.Departure)
            .SetParameter(5, row.Arrival);
        await update.ExecuteNonQueryAsync(cancellation);
    }

    /// <summary>Reads one flight by ID.</summary>
    public async Task LookupAsync(WorkloadConnection connection, CancellationToken cancellation)
    {
        var lookup = isPointLookup ? statements.SelectStatus : statements.SelectFlight;
        var command = await connection.GetCommandAsync(lookup, cancellation);
        await command.SetParameter(0, Pick(idCache.HotFlightIds)).ExecuteNonQueryAsync(cancellation);
    }

    /// <summary>
    /// Uses an index to list a route's departures in a six-hour window that starts within the next day.
    /// </summary>
    public async Task SearchAsync(WorkloadConnection connection, CancellationToken cancellation)
    {
        var command = await connection.GetCommandAsync(statements.SelectRoute, cancellation);
        var windowStart = Now().AddMinutes(random.Next(24 * 60));
        command
            .SetParameter(0, Pick(idCache.AirportIds))
            .SetParameter(1, Pick(idCache.AirportIds))
            .SetParameter(2, windowStart)
            .SetParameter(3, windowStart.AddHours(6));
        await command.ExecuteNonQueryAsync(cancellation);
    }

    private FlightRow ApplyRandomChange(FlightRow row)
    {
        switch (random.Next(4))
        {
            case 0:
                var shift = TimeSpan.FromMinutes(random.Next(5, 61) * (random.Next(2) == 0 ? -1 : 1));
                return row with { Departure = row.Departure + shift, Arrival = row.Arrival + shift };
            case 1:
                return row with { Gate = NextGate(row.Gate?[0] ?? Terminals[random.Next(Terminals.Length)]) };
            case 2:
                return row with { PlaneId = Pick(idCache.PlaneIds) };
            default:
                return row with { Phase = FlightPhase.Next(row.Phase) };
        }
    }

    private string NextGate(char terminal) => $"{terminal}{random.Next(1, 40)}";

    private DateTime Now() => time.GetUtcNow().UtcDateTime;

    private T Pick<T>(T[] choices) => choices[random.Next(choices.Length)];

    private readonly record struct FlightRow(
        Guid PlaneId,
        string Phase,
        string? Gate,
        DateTime Departure,
        DateTime Arrival
    );
}
