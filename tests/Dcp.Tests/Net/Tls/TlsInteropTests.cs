using System.Diagnostics;
using System.Globalization;
using System.Net;
using Dcp.Net;
using Dcp.Net.Tls;
using Dcp.Tests.Hosting;
using Dcp.Tests.Net.Conformance;

namespace Dcp.Tests.Net.Tls;

/// <summary>
/// Tests dcp's TLS 1.3 records against the clients of OpenSSL, GnuTLS and NSS.
/// </summary>
[Collection<StartsProcesses>]
public sealed class TlsInteropTests : IDisposable
{
    private const string OpenSsl = "openssl s_client -tls1_3 -connect 127.0.0.1:{0}";
    private const string GnuTls = "gnutls-cli --insecure --priority NORMAL:-VERS-ALL:+VERS-TLS1.3 -p {0} 127.0.0.1";
    private const string Nss = "tstclnt -D -o -f -V tls1.3:tls1.3 -h 127.0.0.1 -p {0}";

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
    [InlineData(OpenSsl)]
    [InlineData(OpenSsl, false)]
    [InlineData(OpenSsl + " -maxfraglen 512")]
    [InlineData(OpenSsl, true, "k", "KEYUPDATE")]
    [InlineData(OpenSsl, true, "K", "KEYUPDATE")]
    [InlineData(GnuTls)]
    [InlineData(GnuTls + " --recordsize=512")]
    [InlineData(GnuTls + " --inline-commands", true, "^rekey1^", "- Rekey was completed")]
    [InlineData(GnuTls + " --inline-commands", true, "^rekey^", "- Rekey was completed")]
    [InlineData(Nss)]
    public async Task Records_interoperate_with_other_TLS_implementations(
        string command,
        bool usesBuiltinRecords = true,
        string? rekeyCommand = null,
        string rekeyOutput = ""
    )
    {
        var name = command.Split(' ')[0];
        Assert.SkipUnless(File.Exists($"/usr/bin/{name}"), $"there is no {name}");
        await using var transport = TransportFactory.Create(new TransportSettings { Kind = TransportKind.Sockets });
        var files = _files.WriteTlsFiles(Certificates.Server) with { UsesBuiltinRecords = usesBuiltinRecords };
        var server = TlsPair.AssertLoaded(files.LoadServer(false));
        var listener = transport.Listen(new IPEndPoint(IPAddress.Loopback, 0), ListenSettings.Default, connection =>
            _ = ServeAsync(connection, server)
        );
        var port = ((IPEndPoint)listener.LocalEndPoint).Port;
        command = string.Format(CultureInfo.InvariantCulture, command, port);
        ProcessStartInfo start = new("sh", ["-c", $"exec {command} 2>&1"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        using var program = Process.Start(start)!;
        try
        {
            // GnuTLS takes eight new keys a second, and no more.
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
            var next = program.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken).AsTask();
            var hasArrived =
                await Task.WhenAny(next, Task.Delay(TestTimeout, TestContext.Current.CancellationToken)) == next;
            if (!hasArrived || await next is not { } text)
            {
                Assert.Fail($"instead of {response.Length} characters came: {string.Join('\n', received)}");
                return;
            }

            received.Add(text);
        }
    }

    private static async Task ServeAsync(Connection connection, TlsServer server)
    {
        var result = await TlsConnection.AcceptAsync(connection, server, TestTimeout);
        if (result.Connection is { } encrypted)
            await ConnectionScripts.EchoAsync(encrypted);
    }
}
