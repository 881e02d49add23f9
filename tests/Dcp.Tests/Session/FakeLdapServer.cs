using System.Formats.Asn1;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Dcp.Tests.Session;

/// <summary>
/// An LDAP server with one entry, <c>uid=erin,dc=x</c> with the password <c>sesame</c>, which every search finds unless
/// another number of results is configured. Like many directories, it treats an empty password as an anonymous bind
/// (RFC 4513, 5.1.2), which succeeds.
/// </summary>
internal sealed class FakeLdapServer : IAsyncDisposable
{
    private const string EntryDn = "uid=erin,dc=x";

    private readonly TcpListener _listener;
    private readonly Task _serveTask;

    internal FakeLdapServer(int port = 0, string address = "127.0.0.1")
    {
        _listener = new(IPAddress.Parse(address), port);
        _listener.Start();
        _serveTask = ServeAsync();
    }

    internal int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    internal int SearchResultCount { get; set; } = 1;

    /// <summary>The result code of every bind with a name, or null to check the password.</summary>
    internal int? UserBindResult { get; init; }

    internal string Diagnostic { get; init; } = "";

    /// <summary>The certificate for ldaps; null for no encryption.</summary>
    internal X509Certificate2? Certificate { get; init; }

    /// <summary>No request gets a response before this completes.</summary>
    internal Task Gate { get; init; } = Task.CompletedTask;

    /// <summary>The names that were bound, in order.</summary>
    internal List<string> BoundNames { get; } = [];

    public async ValueTask DisposeAsync()
    {
        _listener.Stop();
        await _serveTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
    }

    private async Task ServeAsync()
    {
        while (true)
        {
            using var client = await _listener.AcceptTcpClientAsync();
            await Gate;
            Stream stream = client.GetStream();
            await using SslStream encrypted = new(stream);
            if (Certificate is not null)
            {
                await encrypted.AuthenticateAsServerAsync(Certificate);
                stream = encrypted;
            }

            var buffer = new byte[4096];
            int bytesRead;
            while ((bytesRead = await stream.ReadAsync(buffer)) > 0)
                await stream.WriteAsync(Respond(buffer.AsMemory(0, bytesRead)));
        }
    }

    /// <summary>Responds to one whole request. A login's requests are short and not pipelined.</summary>
    private byte[] Respond(ReadOnlyMemory<byte> request)
    {
        var message = new AsnReader(request, AsnEncodingRules.BER).ReadSequence();
        Assert.True(message.TryReadInt32(out var messageId));
        var operation = message.PeekTag();
        var body = message.ReadSequence(operation);
        if (operation.TagValue == 3)
            return
            [
                .. Enumerable
                    .Range(0, SearchResultCount)
                    .SelectMany(_ =>
                        EncodeMessage(messageId, 4, w => w.WriteOctetString(Encoding.UTF8.GetBytes(EntryDn)))
                    ),
                .. EncodeResult(messageId, 5, 0),
            ];
        Assert.True(body.TryReadInt32(out var version));
        var name = Encoding.UTF8.GetString(body.ReadOctetString());
        var password = Encoding.UTF8.GetString(body.ReadOctetString(new Asn1Tag(TagClass.ContextSpecific, 0)));
        Assert.Equal(3, version);
        BoundNames.Add(name);
        return EncodeResult(
            messageId,
            1,
            name.Length == 0
                ? 0
                : UserBindResult ?? (password.Length == 0 || (name == EntryDn && password == "sesame") ? 0 : 49)
        );
    }

    private byte[] EncodeResult(int id, int operation, int code) => EncodeMessage(id, operation, writer =>
        {
            writer.WriteEncodedValue(code < 128 ? [0x0A, 1, (byte)code] : [0x0A, 2, (byte)(code >> 8), (byte)code]);
            writer.WriteOctetString([]);
            writer.WriteOctetString(Encoding.UTF8.GetBytes(Diagnostic));
        });

    private static byte[] EncodeMessage(int id, int operation, Action<AsnWriter> write)
    {
        AsnWriter writer = new(AsnEncodingRules.BER);
        using (writer.PushSequence())
        {
            writer.WriteInteger(id);
            using (writer.PushSequence(new Asn1Tag(TagClass.Application, operation)))
                write(writer);
        }

        return writer.Encode();
    }
}
