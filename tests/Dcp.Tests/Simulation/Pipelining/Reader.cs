using Dcp.Wire;

namespace Dcp.Tests.Simulation.Pipelining;

public enum Protocol
{
    Simple,
    Unnamed,
    Named,
}

/// <summary>A client that sends its statements in one protocol.</summary>
internal sealed class Reader(SimClient client, Protocol protocol)
{
    internal SimClient Client => client;

    /// <summary>Lets a named statement reach the only free server, because a follower prepares nothing.</summary>
    internal void Prepare(string sql)
    {
        if (protocol != Protocol.Named)
            return;

        client.Send(output =>
        {
            FrontendMessages.WriteParse(output, sql, sql);
            FrontendMessages.WriteSync(output);
        });
        client.RunWorld();
        Assert.Null(client.ReadResponse().Error);
    }

    internal void Send(string sql)
    {
        if (protocol == Protocol.Simple)
            client.SendQuery(sql);
        else if (protocol == Protocol.Unnamed)
            client.SendExtended(sql);
        else
            client.Send(output =>
            {
                FrontendMessages.WriteBind(output, "", sql, [], [], []);
                FrontendMessages.WriteExecute(output, ""u8);
                FrontendMessages.WriteSync(output);
            });
    }
}
