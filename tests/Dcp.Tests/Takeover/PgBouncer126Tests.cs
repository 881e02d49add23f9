using System.Buffers;
using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using Dcp.Server.Config;
using Dcp.Server.Takeover;
using Dcp.Wire;

namespace Dcp.Tests.Takeover;

/// <summary>PgBouncer 1.26 has neither <c>-R</c> nor SUSPEND and SHOW FDS.</summary>
public sealed class PgBouncer126Tests
{
    [Fact]
    public async Task A_PgBouncer_without_takeover_is_left_running_and_an_alternative_is_suggested()
    {
        var directory = Directory.CreateTempSubdirectory("dcp-126-");
        var settings = new PoolerSettings { UnixSocketDir = directory.FullName, ListenPort = 6432 };
        using Socket listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(Target.GetSocketPath(directory.FullName, 6432)));
        listener.Listen();
        var serveTask = ServeAsync(listener);

        var rejection = await Assert.ThrowsAsync<IOException>(() => TakeoverReceiver.RequestAsync(settings));

        Assert.Contains("up to version 1.25 only", rejection.Message, StringComparison.Ordinal);
        Assert.Contains("so_reuseport and peers", rejection.Message, StringComparison.Ordinal);
        Assert.Equal(["TAKEOVER", "SUSPEND"], await serveTask);
        directory.Delete(recursive: true);
    }

    /// <summary>Serves two connections, rejects every query as an unknown command, and returns the queries.</summary>
    private static async Task<List<string>> ServeAsync(Socket listener)
    {
        List<string> queries = [];
        for (var i = 0; i < 2; i++)
        {
            await using NetworkStream stream = new(await listener.AcceptAsync(), ownsSocket: true);
            _ = await ReadBodyAsync(stream);
            await RespondAsync(stream, BackendMessages.WriteAuthenticationOk);
            while (stream.ReadByte() == (int)FrontendCode.Query)
            {
                queries.Add(Encoding.UTF8.GetString(await ReadBodyAsync(stream)).TrimEnd('\0'));
                var error = ErrorFields.Create("ERROR", "08P01", $"invalid command '{queries[^1]}', use SHOW HELP;");
                await RespondAsync(stream, output => BackendMessages.WriteErrorResponse(output, error));
            }
        }

        return queries;
    }

    private static async Task RespondAsync(Stream stream, Action<IBufferWriter<byte>> write)
    {
        ArrayBufferWriter<byte> output = new();
        write(output);
        BackendMessages.WriteReadyForQuery(output, TransactionStatus.Idle);
        await stream.WriteAsync(output.WrittenMemory);
    }

    private static async Task<byte[]> ReadBodyAsync(Stream stream)
    {
        var lengthBytes = new byte[4];
        await stream.ReadExactlyAsync(lengthBytes);
        var body = new byte[BinaryPrimitives.ReadInt32BigEndian(lengthBytes) - 4];
        await stream.ReadExactlyAsync(body);
        return body;
    }
}
