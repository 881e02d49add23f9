using System.Globalization;
using System.Net.Sockets;

namespace Dcp.Tests.Net.Faults;

/// <summary>
/// The faults of one connection, from the view of the decorated side. Byte counts are for that direction; null or zero
/// means that the fault does not happen. <see cref="ToString"/> describes the faults, for a failing test.
/// </summary>
public sealed record FaultPlan
{
    public static readonly FaultPlan None = new();

    /// <summary>The seed given to <see cref="Random"/>, for the description.</summary>
    public int? Seed { get; init; }

    /// <summary>The error of the connection attempt, after <see cref="ConnectDelay"/>.</summary>
    public SocketError ConnectError { get; init; }

    /// <summary>Additional time for connecting. If it exceeds the caller's limit, the result is a timeout.</summary>
    public TimeSpan ConnectDelay { get; init; }

    /// <summary>Additional time until input arrives, including its end and errors.</summary>
    public TimeSpan InputDelay { get; init; }

    /// <summary>Additional time until output is sent.</summary>
    public TimeSpan OutputDelay { get; init; }

    /// <summary>
    /// Limit of bytes that arrive together, each time as a separate event. A value of 1 delivers byte by byte.
    /// </summary>
    public int ReadSize { get; init; }

    /// <summary>Resets both ends once this many bytes have arrived.</summary>
    public long? CutAfterInputBytes { get; init; }

    /// <summary>Resets both ends once this many bytes were sent. No more than these arrive.</summary>
    public long? CutAfterOutputBytes { get; init; }

    /// <summary>Resets both ends at this age of the connection.</summary>
    public TimeSpan? CutAtAge { get; init; }

    /// <summary>Ends the input after this many bytes.</summary>
    public long? EndInputAfterBytes { get; init; }

    /// <summary>Ends the output after this many bytes. Later output is lost.</summary>
    public long? EndOutputAfterBytes { get; init; }

    /// <summary>The peer stops reading after this many bytes, for <see cref="StallFor"/>.</summary>
    public long? StallOutputAfterBytes { get; init; }

    /// <summary>The duration of a stall; <see cref="Timeout.InfiniteTimeSpan"/> for no end.</summary>
    public TimeSpan StallFor { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>
    /// A random plan: usually with one or two faults, sometimes with none, early in a connection's life and within
    /// seconds.
    /// </summary>
    public static FaultPlan Random(int seed)
    {
        Random random = new(seed);
        var plan = None with { Seed = seed };
        for (var n = random.Next(3); n > 0; n--)
            plan = AddRandomFault(plan, random);
        return plan;
    }

    public override string ToString()
    {
        List<string> faults = [];
        void AddIf(bool condition, FormattableString description)
        {
            if (condition)
                faults.Add(description.ToString(CultureInfo.InvariantCulture));
        }

        AddIf(ConnectDelay > TimeSpan.Zero, $"connects {ConnectDelay.TotalMilliseconds} ms later");
        AddIf(ConnectError != SocketError.Success, $"connect fails with {ConnectError}");
        AddIf(InputDelay > TimeSpan.Zero, $"input {InputDelay.TotalMilliseconds} ms later");
        AddIf(OutputDelay > TimeSpan.Zero, $"output {OutputDelay.TotalMilliseconds} ms later");
        AddIf(ReadSize > 0, $"reads of {ReadSize}");
        AddIf(CutAfterInputBytes is not null, $"cut after {CutAfterInputBytes} bytes in");
        AddIf(CutAfterOutputBytes is not null, $"cut after {CutAfterOutputBytes} bytes out");
        AddIf(CutAtAge is not null, $"cut after {CutAtAge?.TotalMilliseconds} ms");
        AddIf(EndInputAfterBytes is not null, $"input ends after {EndInputAfterBytes} bytes");
        AddIf(EndOutputAfterBytes is not null, $"output ends after {EndOutputAfterBytes} bytes");
        AddIf(StallOutputAfterBytes is not null, $"output stalls after {StallOutputAfterBytes} bytes");
        AddIf(StallOutputAfterBytes is not null && StallFor >= TimeSpan.Zero, $"for {StallFor.TotalMilliseconds} ms");
        var summary = faults.Count == 0 ? "no faults" : string.Join(", ", faults);
        return Seed is { } seed ? string.Create(CultureInfo.InvariantCulture, $"seed {seed}: {summary}") : summary;
    }

    private static FaultPlan AddRandomFault(FaultPlan plan, Random random)
    {
        TimeSpan NextDelay() => TimeSpan.FromMilliseconds(random.Next(1, 50));
        long NextOffset() => random.Next(2) == 0 ? random.Next(64) : random.Next(20_000);
        return random.Next(11) switch
        {
            0 => plan with { ConnectDelay = NextDelay(), ConnectError = SocketError.ConnectionRefused },
            1 => plan with { ConnectDelay = TimeSpan.FromSeconds(random.Next(1, 60)) },
            2 => plan with { InputDelay = NextDelay() },
            3 => plan with { OutputDelay = NextDelay() },
            4 => plan with { ReadSize = random.Next(2) == 0 ? 1 : random.Next(1, 100) },
            5 => plan with { CutAfterInputBytes = NextOffset() },
            6 => plan with { CutAfterOutputBytes = NextOffset() },
            7 => plan with { CutAtAge = TimeSpan.FromMilliseconds(random.Next(1, 5000)) },
            8 => plan with { EndInputAfterBytes = NextOffset() },
            9 => plan with { EndOutputAfterBytes = NextOffset() },
            _ => plan with
            {
                StallOutputAfterBytes = NextOffset(),
                StallFor = random.Next(2) == 0 ? Timeout.InfiniteTimeSpan : NextDelay(),
            },
        };
    }
}
