namespace Dcp.Server.Cluster.Corosync;

/// <summary>The return codes of Corosync's libraries (cs_error_t) that dcp distinguishes.</summary>
internal static class CorosyncCode
{
    internal const int Ok = 1;
    internal const int TryAgain = 6;

    internal static string Describe(int code) =>
        code switch
        {
            2 => "corosync is not running, or the connection to it was lost",
            5 => "corosync did not respond in time",
            TryAgain => "corosync is busy forming a membership",
            11 => "corosync denied access to this user (see uidgid.d in the corosync.conf man page)",
            12 => "corosync is not running",
            100 => "corosync rejected this user (see uidgid.d in the corosync.conf man page)",
            _ => $"corosync returned error {code}",
        };
}
