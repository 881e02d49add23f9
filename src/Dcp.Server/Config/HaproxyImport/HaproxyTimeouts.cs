using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config.HaproxyImport;

/// <summary>Finds the inactivity timeouts with which dcp would close a connection sooner than HAProxy.</summary>
internal static class HaproxyTimeouts
{
    /// <summary>Null if the timeout is missing or 0, which is the same in HAProxy.</summary>
    internal static HaproxyLine? Find(HaproxySection section, string name) =>
        section.Find("timeout", name) is { } line && Parse(line) != TimeSpan.Zero ? line : null;

    internal static void ReportDifferences(HaproxySection frontend, HaproxySection backend, ImportNotes notes)
    {
        if (Find(backend, "tunnel") is not null)
            return;

        var (client, server) = (Find(frontend, "client"), Find(backend, "server"));
        if (client is not null && server is null)
            notes.ReportDifferent(client, "it also ends a running query, unless you add a longer timeout server");
        else if (server is not null && (client is null || Parse(client) > Parse(server)))
            notes.ReportDifferent(server, "it also ends a client that pauses this long while it reads a result");
    }

    /// <summary>Null for an invalid time, which the check of the translated file reports.</summary>
    private static TimeSpan? Parse(HaproxyLine line) =>
        ValueKinds.Seconds.TryParse(HaproxyFrontend.TranslateTime(line[2]) ?? "", out var time) ? time : null;
}
