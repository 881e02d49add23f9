using System.Buffers;
using System.Diagnostics;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Dcp.Wire;
using Dcp.Wire.Authentication;
using Dcp.Workload.Database;

namespace Dcp.Bench;

/// <summary>
/// Clients that repeatedly log in and disconnect. They cache their SCRAM keys, whereas pgbench derives them for each
/// login, which takes longer than all of the pooler's work.
/// </summary>
internal sealed class LoginClients(ScratchPostgres postgres, bool tls)
{
    private readonly ScramKeyCache _keyCache = new();

    /// <returns>The results, with each login counted as a transaction.</returns>
    /// <exception cref="BenchException">A login failed.</exception>
    internal async Task<PgbenchOutput> RunAsync(
        BenchTarget target,
        int clients,
        int seconds,
        CancellationToken cancellation
    )
    {
        var startedAt = Stopwatch.GetTimestamp();
        var deadline = startedAt + (seconds * Stopwatch.Frequency);

        // One blocking thread per client has the lowest overhead.
        var loginCounts = await Task.WhenAll(
            Enumerable
                .Range(0, clients)
                .Select(_ =>
                    Task.Factory.StartNew(
                        () => RepeatLogins(target, deadline, cancellation),
                        cancellation,
                        TaskCreationOptions.LongRunning,
                        TaskScheduler.Default
                    )
                )
        );
        var elapsed = Stopwatch.GetElapsedTime(startedAt);
        var total = loginCounts.Sum();
        return new PgbenchOutput(total, 0, total / elapsed.TotalSeconds, clients * elapsed.TotalMilliseconds / total);
    }

    private long RepeatLogins(BenchTarget target, long deadline, CancellationToken cancellation)
    {
        var buffer = new byte[16 * 1024];
        ArrayBufferWriter<byte> output = new();
        long count = 0;
        try
        {
            while (Stopwatch.GetTimestamp() < deadline)
            {
                cancellation.ThrowIfCancellationRequested();
                LogIn(target, buffer, output);
                count++;
            }
        }
        catch (Exception e) when (e is SocketException or IOException or AuthenticationException)
        {
            throw new BenchException($"a login failed: {e.Message}");
        }

        return count;
    }

    private void LogIn(BenchTarget target, byte[] buffer, ArrayBufferWriter<byte> output)
    {
        using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Connect(postgres.Host, target.Port);

        // Direct connections to the database do not use TLS.
        using Stream stream = tls && target.Pid is not null ? StartTls(socket, buffer) : new NetworkStream(socket);
        using MessageAssembler assembler = new(buffer.Length);
        BackendLogin login = new(ServerCredentials.FromPassword(postgres.User, postgres.UserPassword), _keyCache);
        output.ResetWrittenCount();
        FrontendMessages.WriteStartupMessage(
            output,
            StartupCode.Protocol30,
            [new("user", postgres.User), new("database", postgres.Database)]
        );
        for (var step = LoginStep.Continue; step == LoginStep.Continue; )
        {
            stream.Write(output.WrittenSpan);
            output.ResetWrittenCount();
            step = ReadLoginStep(stream, buffer, assembler, login, output);
        }

        if (login.Failure is { } failure)
            throw new IOException(failure.Message);
        FrontendMessages.WriteTerminate(output);
        stream.Write(output.WrittenSpan);
    }

    /// <summary>Reads until there is a response to send or the login has finished.</summary>
    private static LoginStep ReadLoginStep(
        Stream stream,
        byte[] buffer,
        MessageAssembler assembler,
        BackendLogin login,
        ArrayBufferWriter<byte> output
    )
    {
        var step = LoginStep.Continue;
        while (step == LoginStep.Continue && output.WrittenCount == 0)
        {
            var count = stream.Read(buffer);
            if (count == 0)
                throw new IOException("the pooler closed the connection");
            for (var chunk = buffer.AsSpan(0, count); step == LoginStep.Continue; )
            {
                var result = assembler.Next(chunk, out var consumed, out var type, out var body);
                if (result == AssembleResult.NeedMore)
                    break;
                if (result != AssembleResult.Message)
                    throw new IOException("received an invalid PostgreSQL protocol message");
                step = login.Receive(type, body, output);
                chunk = chunk[consumed..];
            }
        }

        return step;
    }

    private static SslStream StartTls(Socket socket, byte[] buffer)
    {
        ArrayBufferWriter<byte> request = new();
        FrontendMessages.WriteSslRequest(request);
        socket.Send(request.WrittenSpan);
        if (socket.Receive(buffer, 1, SocketFlags.None) != 1 || buffer[0] != 'S')
            throw new IOException("the pooler does not accept TLS");
#pragma warning disable CA5359 // The benchmark generated this certificate, and the connection is local.
        SslStream stream = new(new NetworkStream(socket), false, (_, _, _, _) => true);
#pragma warning restore CA5359
        stream.AuthenticateAsClient("localhost");
        return stream;
    }
}
