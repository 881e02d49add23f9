using System.Buffers.Binary;
using System.Text;

namespace Dcp.Server.Config.HaproxyImport;

/// <summary>
/// Translates a <c>tcp-check</c> sequence that speaks PostgreSQL's protocol byte by byte, as is common to find a
/// primary, to the equivalent check of dcp. Any other sequence is left out and reported.
/// </summary>
internal static class HaproxyTcpCheck
{
    private const int MaxPacketLength = 10_000;
    private const int ProtocolVersion3 = 3 << 16;

    /// <summary>The check's method, with its port if the sequence names one.</summary>
    /// <param name="options">Receives check options in dcp's syntax, each with a space before it.</param>
    internal static (string Method, string? Port) Read(HaproxySection backend, StringBuilder options, ImportNotes notes)
    {
        var lines = backend.FindAll("tcp-check");
        var port = lines.FirstOrDefault(line => line.StartsWith("tcp-check", "connect")) is { } connectLine
            ? GetWordAfter(connectLine, "port")
            : null;
        if (lines.Any(line => line[1] == "connect" && line.Words.Contains("send-proxy")))
            options.Append(" check-send-proxy");
        List<HaproxyLine> steps = [.. lines.Where(line => line[1] is not ("connect" or "comment"))];
        if (steps.Count == 0)
            return ("tcp", port);
        if (GetSentBytes(steps) is { } sentBytes && TranslateSequence(sentBytes, steps) is { } check)
        {
            notes.ReportUnneeded(steps[0].Number, "binary tcp-check sequence", $"check={check.Method} is equivalent");
            options.Append(check.Options);
            return (check.Method, port);
        }

        var hasExpect = steps.Exists(line => line[1] == "expect");
        var expectWarning = hasExpect ? "; the expect rules are ignored, so a standby would pass as a primary" : "";
        Action<int, string, string> report = hasExpect ? notes.ReportRouting : notes.ReportIgnored;
        report(
            steps[0].Number,
            steps.Count == 1 ? steps[0].ToString() : $"the sequence of {steps.Count} tcp-check lines that begins here",
            "the check only connects; use check=pgsql to test logins or check=query to test the result of "
                + $"check_query{expectWarning}"
        );
        return ("tcp", port);
    }

    /// <summary>All bytes that the sequence sends; null if it does anything else, or if they are not valid.</summary>
    private static byte[]? GetSentBytes(List<HaproxyLine> lines)
    {
        StringBuilder hexDigits = new();
        foreach (var line in lines)
        {
            if (line[1] == "send-binary")
                hexDigits.Append(line[2]);
            else if (line[1] != "expect" || (line[2] is not ("binary" or "rbinary")))
                return null;
        }

        try
        {
            return Convert.FromHexString(hexDigits.ToString());
        }
        catch (FormatException)
        {
            return null;
        }
    }

    /// <summary>
    /// Translates a lone startup packet to a pgsql check, and one followed by a query for the role to a query check.
    /// </summary>
    private static (string Method, string Options)? TranslateSequence(byte[] sentBytes, List<HaproxyLine> lines)
    {
        if (
            sentBytes.Length < 8
            || BinaryPrimitives.ReadInt32BigEndian(sentBytes) is not (> 8 and <= MaxPacketLength)
            || BinaryPrimitives.ReadInt32BigEndian(sentBytes.AsSpan(4)) != ProtocolVersion3
        )
            return null;

        // The length in a hand-written packet may be wrong, and PostgreSQL accepts one that is too large. So the packet
        // ends where its parameters end.
        List<string> startupFields = [];
        var offset = 8;
        while (
            offset < sentBytes.Length
            && sentBytes[offset] != 0
            && Array.IndexOf(sentBytes, (byte)0, offset) is var end and > 0
        )
        {
            startupFields.Add(Encoding.UTF8.GetString(sentBytes, offset, end - offset));
            offset = end + 1;
        }

        var userIndex = startupFields.IndexOf("user");
        if (userIndex < 0 || startupFields.Count % 2 != 0 || userIndex % 2 != 0)
            return null;
        var options = $" check_user={Quote(startupFields[userIndex + 1])}";
        var databaseIndex = startupFields.IndexOf("database");
        if (databaseIndex >= 0 && databaseIndex % 2 == 0)
            options += $" check_dbname={Quote(startupFields[databaseIndex + 1])}";
        ReadOnlySpan<byte> rest = sentBytes.AsSpan(Math.Min(offset + 1, sentBytes.Length));
        var expectedHex = lines.FindLast(line => line[1] == "expect")?.Words[^1].ToUpperInvariant() ?? "";
        if (rest.IsEmpty)
            return expectedHex.StartsWith("52", StringComparison.Ordinal) ? ("pgsql", options) : null;
        if (rest[0] != 'Q' || rest.Length < 6 || rest[5..].IndexOf((byte)0) is not (> 0 and var length))
            return null;
        var query = Encoding.UTF8.GetString(rest.Slice(5, length));
        var expectedValue =
            expectedHex.EndsWith("66", StringComparison.Ordinal) ? "f"
            : expectedHex.EndsWith("74", StringComparison.Ordinal) ? "t"
            : null;
        return expectedValue is not null && query.Contains("pg_is_in_recovery", StringComparison.OrdinalIgnoreCase)
            ? ("query", $"{options} check_query={Quote(query.TrimEnd(' ', ';'))} check_expect={expectedValue}")
            : null;
    }

    private static string? GetWordAfter(HaproxyLine line, string word)
    {
        for (var i = 2; i < line.Words.Count - 1; i++)
        {
            if (line[i] == word)
                return line[i + 1];
        }
        return null;
    }

    private static string Quote(string text) =>
        text.All(char.IsAsciiLetterOrDigit) ? text : $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";
}
