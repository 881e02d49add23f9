using System.Net;
using System.Net.Sockets;
using System.Text;
using Dcp.Cluster.Processes;

namespace Dcp.Lab;

/// <summary>Two name servers on the lab's switch, which know the database hosts (RFC 1035, section 4.1).</summary>
internal sealed class LabNameServer(LabDirectory lab)
{
    private const string Domain = "test";
    private const int Port = 53;
    private const int HeaderLength = 12;
    private const int MaxQueryLength = 512;

    /// <summary>A question ends with its type and class. These are A and IN.</summary>
    private static readonly byte[] s_addressType = [0, 1, 0, 1];

    internal static IReadOnlyList<IPAddress> Addresses { get; } =
    [LabNetwork.Main.GetAddress(252), LabNetwork.Main.GetAddress(253)];

    internal static string GetName(string host) => $"{host}.{Domain}";

    internal static async Task StartAsync(LabDirectory lab, LabSwitch labSwitch)
    {
        foreach (var address in Addresses)
            await labSwitch.AddAddressAsync(address);
        await LabProcesses.StartAsync(
            lab,
            $"{lab.Root}/dns.log",
            labSwitch.WrapCommand([.. SelfCommand.Arguments, "lab", "dns", "--name", lab.Name])
        );
    }

    internal Task RunAsync(CancellationToken cancellation) =>
        Task.WhenAll(Addresses.Select(address => ServeAsync(address, cancellation)));

    private async Task ServeAsync(IPAddress address, CancellationToken cancellation)
    {
        using Socket socket = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        socket.Bind(new IPEndPoint(address, Port));
        var query = new byte[MaxQueryLength];
        while (true)
        {
            var received = await socket.ReceiveFromAsync(query, new IPEndPoint(IPAddress.Any, 0), cancellation);
            var client = (IPEndPoint)received.RemoteEndPoint;
            var isSilent = address.Equals(Addresses[0]) && File.Exists(lab.GetSilentDnsFile(client.Address));
            if (!isSilent && received.ReceivedBytes > HeaderLength)
                await socket.SendToAsync(CreateResponse(query[..received.ReceivedBytes]), client, cancellation);
        }
    }

    /// <summary>Any question but that for a database host's IPv4 address gets a response without an answer.</summary>
    private static byte[] CreateResponse(byte[] query)
    {
        var (id, question) = (query[..2], query[HeaderLength..]);
        var host = Array.Find([LabPlan.DatabaseHost, LabPlan.StandbyHost], name =>
            question.SequenceEqual(CreateQuestion(name))
        );
        byte[] flags = [0x81, 0x80];
        byte[] counts = [0, 1, 0, host is null ? (byte)0 : (byte)1, 0, 0, 0, 0];
        byte[] ttlAndLength = [0, 0, 0, 30, 0, 4];
        byte[] answer = host is null
            ? []
            : [.. question, .. ttlAndLength, .. LabPlan.GetAddress(host).GetAddressBytes()];
        return [.. id, .. flags, .. counts, .. question, .. answer];
    }

    private static byte[] CreateQuestion(string host) =>
        [.. Encoding.ASCII.GetBytes($"{(char)host.Length}{host}{(char)Domain.Length}{Domain}\0"), .. s_addressType];
}
