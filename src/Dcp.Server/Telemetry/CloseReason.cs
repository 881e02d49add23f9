using Dcp.Wire;

namespace Dcp.Server.Telemetry;

/// <summary>
/// The reason why a connection was closed: a text for people, and a label for <c>dcp_connection_closed_total</c> and
/// SHOW CLOSES. Dashboards and alerts select by the label, so it must not change when the text does.
/// </summary>
/// <remarks>
/// The values are in <c>CloseReason.Table.cs</c>. They are objects and not members of an enum, because some carry a
/// detail, and any thread may set a server's reason with a single write.
/// </remarks>
internal sealed partial record CloseReason
{
    /// <summary>The text after the database's name in the message for an unreachable one.</summary>
    private const string UnreachableSuffix = "\" is not reachable";

    private const int MaxLabelLength = 80;

    /// <summary>The wording that the label is cut from.</summary>
    private readonly string _labelText;

    private CloseReason(string text, string? labelText = null)
    {
        Text = text;
        _labelText = labelText ?? text;
        Label = ExtractLabel(_labelText);
    }

    /// <summary>The text for the log, and for the client if it gets an error.</summary>
    internal string Text { get; }

    internal string Label { get; }

    /// <summary>The server is closed because another one needs its slot under a limit.</summary>
    internal bool IsEviction { get; private init; }

    /// <summary>The reason only prevents reuse of a server, so it does not end a replication stream.</summary>
    internal bool SparesReplication { get; private init; }

    /// <summary>The effect of a mark with this reason on a client that keeps the server.</summary>
    internal MarkEffect Effect { get; private init; }

    /// <summary>The reason is an error message: the database's, or one that dcp sends to the client.</summary>
    internal static CloseReason FromMessage(string message) => new(message);

    /// <summary>The reason is the error of one of dcp's own statements. Without one, the server was lost.</summary>
    internal static CloseReason FromError(ErrorFields? error) => error is null ? ServerLost : new(error.Message);

    /// <summary>Appends a detail to the text, and leaves the label unchanged.</summary>
    internal CloseReason WithDetail(string? detail) => new($"{Text}: {detail}", $"{_labelText}: {detail}");

    /// <summary>Appends the host that could not be reached. Its name becomes part of the label.</summary>
    internal CloseReason WithHost(string host) => new($"{Text} ({host})", $"{_labelText} ({host})");

    /// <summary>Fills in the placeholders. A value may be another reason.</summary>
    internal CloseReason Format(params object?[] values) =>
        new(
            string.Format(null, Text, values),
            string.Format(null, _labelText, [.. values.Select(value => (value as CloseReason)?._labelText ?? value)])
        )
        {
            IsEviction = IsEviction,
        };

    public override string ToString() => Text;

    /// <summary>
    /// A text may contain words from a client or a database, so its label ends before the first name, number or colon.
    /// </summary>
    private static string ExtractLabel(string text)
    {
        // PgBouncer begins with the method: "scram-sha-256" authentication failed.
        if (text.StartsWith('"') && text.IndexOf("\" ", 1, StringComparison.Ordinal) is > 0 and var end)
            text = text[(end + 2)..];
        if (text.Contains(UnreachableSuffix, StringComparison.Ordinal))
            return $"database{UnreachableSuffix[1..]}";
        var length = 0;
        while (
            length < text.Length
            && length < MaxLabelLength
            && (
                char.IsAsciiLetter(text[length])
                || text[length] is ' ' or '_' or '-' or '(' or ')' or '.' or '?' or '=' or ','
            )
        )
            length++;
        if (length == text.Length)
            return text;
        var label = text[..length].TrimEnd(' ', '(', '-', '=', ',');
        return label.Length > 0 ? label : CloseCounts.OtherReason;
    }
}

/// <summary>The effect of a close mark on a client that keeps the server. No other client gets that server.</summary>
internal enum MarkEffect : byte
{
    /// <summary>
    /// The server is obsolete: it may lead to the wrong host or database. server_fast_close, RESUME and WAIT_CLOSE end
    /// its session.
    /// </summary>
    Obsolete,

    /// <summary>The session continues, but not in another process, which would reuse the server.</summary>
    NoReuse,

    /// <summary>The session continues, and can move to another process, which decides about the server again.</summary>
    NoReuseHere,
}
