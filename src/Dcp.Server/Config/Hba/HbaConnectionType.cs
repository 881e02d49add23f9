namespace Dcp.Server.Config.Hba;

/// <summary>The kind of connection that a rule applies to, which is its first word.</summary>
internal enum HbaConnectionType
{
    /// <summary>Unix sockets.</summary>
    Local,

    /// <summary>TCP, with or without encryption.</summary>
    Host,
    HostSsl,
    HostNoSsl,
}
