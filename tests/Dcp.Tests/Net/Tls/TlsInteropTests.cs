using System.Diagnostics;
using System.Globalization;
using System.Net;
using Dcp.Net;
using Dcp.Net.Tls;
using Dcp.SystemTests.Support;
using Dcp.Tests.Hosting;
using Dcp.Tests.Net.Conformance;

namespace Dcp.Tests.Net.Tls;

/// <summary>
/// Tests dcp's TLS 1.3 records against the clients of OpenSSL, GnuTLS and NSS.
/// </summary>
[Collection<StartsProcesses>]
public sealed class TlsInteropTests : IDisposable
{
    private const string OpenSslCommand = "openssl s_client -tls1_3 -connect 127.0.0.1:{0}";
    private const string GnuTlsCommand =
        "gnutls-cli --insecure --priority NORMAL:-VERS-ALL:+VERS-TLS1.3 -p {0} 127.0.0.1";
    private const string NssCommand = "tstclnt -D -o -f -V tls1.3:tls1.3 -h 127.0.0.1 -p {0}";

    /// <summary>Longer than two records.</summary>
    private const int LongLineLength = 40_000;

    /// <summary>GnuTLS's program sends no more of a line than its first record holds.</summary>
    private const int ShortLineLength = 400;

    private static readonly TimeSpan TestTimeout = TimeSpan.FromMinutes(1);

    private readonly PemDirectory _files = new();

    public void Dispose() => _files.Dispose();

    /// <param name="command">With the port in place of {0}.</param>
    /// <param name="rekeyCommand">An input line that makes the program send a KeyUpdate, which may request
    /// ours.</param>
    /// <param name="rekeyOutput">The program's output after success.</param>
    [Theory]
    [InlineData(OpenSslCommand)]
    [InlineData(OpenSslCommand, false)]
    [InlineData(OpenSslCommand + " -maxfraglen 512")]
    [InlineData(OpenSslCommand, true, "k", "KEYUPDATE")]
    [InlineData(OpenSslCommand, true, "K", "KEYUPDATE")]
    [InlineData(GnuTlsCommand)]
    [InlineData(GnuTlsCommand + " --recordsize=512")]
    [InlineData(GnuTlsCommand + " --inline-commands", true, "^rekey1^", "- Rekey was completed")]
    [InlineData(GnuTlsCommand + " --inline-commands", true, "^rekey^", "- Rekey was completed")]
    [InlineData(NssCommand)]
    public async Task Records_interoperate_with_other_TLS_implementations(
        string command,
        bool usesBuiltinRecords = true,
        string? rekeyCommand = null,
        string rekeyOutput = ""
    )
    {
        var programName = command.Split(' ')[0];
        Prerequisites.RequireProgram(programName);
        await using var transport = TransportFactory.Create(new TransportSettings { Kind = TransportKind.Sockets });
        var files = _files.WriteTlsFiles(Certificates.Server) with { UsesBuiltinRecords = usesBuiltinRecords };
        var server = TlsPair.AssertLoaded(files.LoadServer(false));
        var listener = transport.Listen(new IPEndPoint(IPAddress.Loopback, 0), ListenSettings.Default, connection =>
            _ = ServeAsync(connection, server)
        );
        var port = ((IPEndPoint)listener.LocalEndPoint).Port;
        command = string.Format(CultureInfo.InvariantCulture, command, port);
        ProcessStartInfo startInfo = new("sh", ["-c", $"exec {command} 2>&1"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        using var program = Process.Start(startInfo)!;
        try
        {
            // GnuTLS accepts at most eight key updates per second.
            for (var round = 0; round < 6; round++)
            {
                var size = command.Contains("--recordsize=", StringComparison.Ordinal)
                    ? ShortLineLength
                    : LongLineLength;
                var line = $"{round}:{new string((char)('a' + round), round % 2 == 1 ? size : 20)}";
                await SendAndExpectAsync(program, line, line);
                if (rekeyCommand is not null)
                    await SendAndExpectAsync(program, rekeyCommand, rekeyOutput);
            }
        }
        finally
        {
            program.Kill();
            await listener.UnbindAsync();
        }
    }

    /// <summary>Sends a line, and waits for a response in the program's output.</summary>
    private static async Task SendAndExpectAsync(Process program, string line, string response)
    {
        await program.StandardInput.WriteLineAsync(line);
        await program.StandardInput.FlushAsync(TestContext.Current.CancellationToken);
        List<string> received = [];
        while (received is [] || !received[^1].EndsWith(response, StringComparison.Ordinal))
        {
            var readTask = program.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken).AsTask();
            var hasArrived =
                await Task.WhenAny(readTask, Task.Delay(TestTimeout, TestContext.Current.CancellationToken))
                == readTask;
            if (!hasArrived || await readTask is not { } text)
            {
                Assert.Fail($"instead of {response.Length} characters came: {string.Join('\n', received)}");
                return;
            }

            received.Add(text);
        }
    }

    private static async Task ServeAsync(Connection connection, TlsServerSettings server)
    {
        var result = await TlsConnection.AcceptAsync(connection, server, TestTimeout);
        if (result.Connection is { } tlsConnection)
            await ConnectionScripts.EchoAsync(tlsConnection);
    }
}
