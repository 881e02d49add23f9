using System.Collections.Frozen;

namespace Dcp.Server.Telemetry;

/// <summary>
/// Released label values for close reasons that have been reworded. Dashboards and alerts select by these labels, so
/// <c>dcp_connection_closed_total</c> and SHOW CLOSES keep them, while the log and clients get the current wording.
/// </summary>
internal static class LegacyCloseLabels
{
    /// <summary>Maps the current result of <see cref="CloseCounts.GetKind"/> to the released one.</summary>
    internal static FrozenDictionary<string, string> ByKind { get; } =
        new Dictionary<string, string>
        {
            ["another process is taking over"] = "another process takes over",
            ["auth_type=any requires a forced user, but database"] = "auth_type=any needs a forced user, and database",
            ["authentication is temporarily unavailable"] = "passwords cannot be checked now",
            ["cancel request was never confirmed"] = "a cancel request for it was never confirmed",
            ["cannot deliver a notification"] = "a notification cannot be told in the client",
            ["closed while idle"] = "it ended while it rested",
            ["could not be reset"] = "could not be cleaned",
            ["could not close prepared statements"] = "a client",
            ["could not determine whether the server is writable"] =
                "could not find out whether the server takes writes",
            ["could not discard sequence state"] = "sequences could not be forgotten",
            ["could not listen on a client"] = "could not listen to a client",
            ["could not move the LISTEN connection"] = "could not take over listening",
            ["could not restore a migrated session"] = "a client",
            ["could not restore prepared statements"] = "a client",
            ["could not restore startup parameters"] = "startup parameters could not be given again",
            ["could not verify the certificate of the database host"] = "the certificate of the database",
            ["direct TLS connection request, but client TLS is disabled"] =
                "direct TLS connection request, but clients get no TLS here",
            ["host address changed"] = "the host",
            ["host does not match target_session_attrs"] = "target is not what target_session_attrs asks for",
            ["host removed from the configuration"] = "its host is not configured any more",
            ["lost during a transaction retry"] = "lost while a transaction ran again",
            ["lost during session migration"] = "lost while its client",
            ["no usable TLS client certificate for user"] = "no TLS certificate to show to the database as user",
            ["node is draining"] = "its node drains",
            ["server accepted direct TLS without PostgreSQL"] = "server took direct TLS without PostgreSQL",
            ["server did not respond to the SSL request"] = "server did not answer the request for TLS",
            ["server is a primary, which does not match target_session_attrs"] =
                "server is a primary, not what target_session_attrs asks for",
            ["server is a read-only, which does not match target_session_attrs"] =
                "server is a read-only, not what target_session_attrs asks for",
            ["server is a standby, which does not match target_session_attrs"] =
                "server is a standby, not what target_session_attrs asks for",
            ["server not in sync, so the session state is unknown"] = "server not in sync, and the session",
            ["server received a partial message"] = "server got half a message",
            ["server was not ready after an internal query"] = "server was not ready after a question",
            ["server was not ready after login"] = "server was not ready after its login",
            ["session could not be reset"] = "session could not be cleaned",
            ["session may have state that cannot be reset"] = "its session may hold what only its end takes away",
            ["standby did not complete a read"] = "standby has ended a read",
            ["statement name is longer than"] = "name of a statement is longer than",
            ["the database entry has no host"] = "its entry has no host",
            ["the database is about to be dropped, renamed or copied"] =
                "the database is to be dropped, renamed or copied",
            ["the database rejected the TLS certificate of user"] = "the database refused the TLS certificate of user",
            ["the shared LISTEN connection is not responding"] =
                "the connection that listens to notifications does not answer",
            ["the shared LISTEN connection was closed"] = "the connection that listens to notifications has ended",
            ["the shared LISTEN connection was closed (another process is taking over)"] =
                "the connection that listens to notifications has ended (another process takes ov",
            ["the shared LISTEN connection was closed (could not connect)"] =
                "the connection that listens to notifications has ended (no connection to listen",
            ["the shared LISTEN connection was closed (host address changed)"] =
                "the connection that listens to notifications has ended (the host",
            ["the shared LISTEN connection was closed (host does not match target_session_attr"] =
                "the connection that listens to notifications has ended (target is not what targe",
            ["the shared LISTEN connection was closed (the database is about to be dropped, re"] =
                "the connection that listens to notifications has ended (the database is to be dr",
            ["the virtual IP address is moving to another node"] = "the address moves to another node",
            ["this client"] = "prepared statements of this client need more than",
            ["too many notifications are queued for this client"] =
                "too many notifications wait for the client, which does not take them",
            ["user and database names are limited to"] = "names of users and databases have at most",
        }.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>The label value for a result of <see cref="CloseCounts.GetKind"/>.</summary>
    internal static string GetLabel(string kind)
    {
        if (ByKind.TryGetValue(kind, out var label))
            return label;
        // Some reasons continue with a host name or another reason in parentheses, which is part of the label.
        var open = kind.IndexOf(" (", StringComparison.Ordinal);
        return open > 0 && ByKind.TryGetValue(kind[..open], out label)
            ? CloseCounts.GetKind(label + kind[open..])
            : kind;
    }
}
