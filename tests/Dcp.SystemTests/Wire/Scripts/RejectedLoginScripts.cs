using System.Buffers;
using Dcp.Wire;

namespace Dcp.SystemTests.Wire.Scripts;

/// <summary>Logins that the database refuses: the pooler must send the same SQLSTATE, and disconnect too.</summary>
internal static class RejectedLoginScripts
{
    internal static IReadOnlyDictionary<string, WireScript> All { get; } =
        new Dictionary<string, WireScript>
        {
            ["no such database"] = new() { Database = "nowhere" },
            ["no such role"] = new() { User = "postgres", StartupParameters = [new("role", "nobody_at_all")] },
            ["no such parameter"] = WithParameter("nonsense", "x"),
            ["no such parameter in options"] = WithParameter("options", "-c nonsense=x"),
            ["no such value"] = WithParameter("work_mem", "many"),
            ["a value out of range"] = WithParameter("work_mem", "1"),
            ["no such time zone"] = WithParameter("timezone", "Nowhere/Nothing"),
            ["no such encoding"] = WithParameter("client_encoding", "nonsense"),
            ["no such style"] = WithParameter("datestyle", "nonsense"),
            ["a parameter of the server's start"] = WithParameter("port", "1"),
            ["a parameter that is fixed"] = WithParameter("server_version", "1"),
            ["a parameter for administrators"] = WithParameter("log_statement", "all"),
            ["options without a value"] = WithParameter("options", "-c"),
            ["options without an equals sign"] = WithParameter("options", "-c work_mem"),
            ["options that do not exist"] = WithParameter("options", "-y 1"),
            ["options that are no options"] = WithParameter("options", "work_mem=1"),
            ["no user"] = WithCustomStartup(output =>
                FrontendMessages.WriteStartupMessage(output, StartupCode.Protocol30, [new("database", "app")])
            ),
            ["an empty user"] = WithCustomStartup(output =>
                FrontendMessages.WriteStartupMessage(
                    output,
                    StartupCode.Protocol30,
                    [new("user", ""), new("database", "app")]
                )
            ),
            ["protocol 4"] = WithCustomStartup(output =>
                FrontendMessages.WriteStartupMessage(output, 4 << 16, [new("user", "trust_user")])
            ),
            ["a packet without its end"] = WithCustomStartup(
                Send.Raw(0, 0, 0, 13, 0, 3, 0, 0, (byte)'u', (byte)'s', (byte)'e', (byte)'r', 0)
            ),
            ["a packet with too much"] = WithCustomStartup(Send.Raw(0, 0, 0, 12, 0, 3, 0, 0, 0, 0, 0, 0)),
            ["a packet that is too short"] = WithCustomStartup(Send.Raw(0, 0, 0, 7, 0, 3, 0)),
            ["a packet that is too long"] = WithCustomStartup(Send.Raw(0, 0, 0x30, 0, 0, 3, 0, 0)),
            ["another protocol altogether"] = WithCustomStartup(Send.Raw([.. "GET / HTTP/1.1\r\n\r\n"u8])),
            ["a cancel request for nobody"] = WithCustomStartup(output =>
                FrontendMessages.WriteCancelRequest(output, 1, [1, 2, 3, 4])
            ),
            ["replication that is none"] = WithParameter("replication", "maybe"),
            ["a database that takes nobody"] = new() { Database = "template0" },
        };

    private static WireScript WithParameter(string name, string value) =>
        new() { StartupParameters = [new(name, value)] };

    private static WireScript WithCustomStartup(Action<IBufferWriter<byte>> writeStartup) =>
        new() { CustomStartup = writeStartup };
}
