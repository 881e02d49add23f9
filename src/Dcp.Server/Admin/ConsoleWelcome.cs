using Dcp.Server.Config;
using Dcp.Server.Session;
using Dcp.Wire;

namespace Dcp.Server.Admin;

/// <summary>
/// The parameters that a console client receives at its login. Drivers read the version and the encodings.
/// </summary>
internal static class ConsoleWelcome
{
    internal static void Write(ClientSession session)
    {
        var client = session.Connection;
        BackendMessages.WriteAuthenticationOk(client);
        // The number comes first, because drivers parse it. Tools recognize a pooler's console by the word after the
        // slash.
        BackendMessages.WriteParameterStatus(client, "server_version", $"{PgBouncerVersion.Number}/bouncer");
        BackendMessages.WriteParameterStatus(client, "client_encoding", "UTF8");
        BackendMessages.WriteParameterStatus(client, "server_encoding", "UTF8");
        BackendMessages.WriteParameterStatus(client, "DateStyle", "ISO");
        BackendMessages.WriteParameterStatus(client, "TimeZone", "GMT");
        BackendMessages.WriteParameterStatus(client, "standard_conforming_strings", "on");
        BackendMessages.WriteParameterStatus(client, "is_superuser", "on");
        session.Host.CancelKeys.Issue(session);
        BackendMessages.WriteReadyForQuery(client, TransactionStatus.Idle);
        client.Flush();
    }
}
