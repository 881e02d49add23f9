using Dcp.Tests.Conventions;

namespace Dcp.Tests.Simulation.Random;

/// <summary>The rows of the <see cref="DisconnectTable"/>, in their order.</summary>
internal enum Occasion
{
    Routine,
    Pause,
    Obsolete,
    ObsoleteAndAwaited,
    Lost,
    LeftOnOldProcess,
    Requested,
}

/// <summary>The columns of the <see cref="DisconnectTable"/>, in their order.</summary>
internal enum ClientKind
{
    Pooled,
    Pinned,
    Session,
    FastCloseSession,
}

/// <summary>The manual's table of reasons for a disconnect. It is the oracle of <see cref="OperatorRun"/>.</summary>
internal static class DisconnectTable
{
    /// <summary>Words from the first cell of each row, and from the heading of each column.</summary>
    private static readonly string[] s_rowWords =
    [
        "reload",
        "`PAUSE`",
        "obsolete",
        "`RESUME`",
        "lost",
        "old process",
        "`RECONNECT_CLIENTS`",
    ];
    private static readonly string[] s_columnWords = ["pooled", "pinned", "session", "`server_fast_close`"];

    private static readonly Lazy<string[][]> s_cells = new(Read);

    /// <param name="isBusy">The client is in a transaction, or waits for a response.</param>
    internal static bool Allows(Occasion occasion, ClientKind kind, bool isBusy) =>
        s_cells.Value[(int)occasion][(int)kind] switch
        {
            "yes" => true,
            "no" => false,
            "in a transaction or request" => isBusy,
            var cell => throw new InvalidOperationException($"The oracle does not understand \"{cell}\"."),
        };

    private static string[][] Read()
    {
        var lines = Repository
            .Read("docs/guarantees.md")
            .Split('\n')
            .SkipWhile(line => line != "## Reasons for a disconnect")
            .SkipWhile(line => !line.StartsWith('|'))
            .TakeWhile(line => line.StartsWith('|'))
            .Select(line => line.Trim('|').Split('|', StringSplitOptions.TrimEntries))
            .ToArray();
        var rows = lines[2..];
        AssertWords(s_columnWords, lines[0][1..]);
        AssertWords(s_rowWords, [.. rows.Select(row => row[0])]);
        return [.. rows.Select(row => row[1..])];
    }

    private static void AssertWords(string[] words, string[] cells)
    {
        Assert.Equal(words.Length, cells.Length);
        Assert.All(words.Zip(cells), pair => Assert.Contains(pair.First, pair.Second, StringComparison.Ordinal));
    }
}
