namespace Dcp.Server.Session;

/// <summary>The three paths by which a request and its response are forwarded.</summary>
internal enum RequestPath : byte
{
    /// <summary>Message by message, pipelined with other requests.</summary>
    Relay,

    /// <summary>Request and response are each forwarded in one piece.</summary>
    Fast,

    /// <summary>Alone on its server, with steps of dcp's own before and after it.</summary>
    Intercept,
}
