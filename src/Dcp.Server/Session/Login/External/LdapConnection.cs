using System.Formats.Asn1;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Dcp.Server.Config.Hba;

namespace Dcp.Server.Session;

/// <summary>
/// A connection to a directory server, with the parts of LDAP version 3 (RFC 4511) that a login needs, one request at a
/// time. Does not block. One thread at a time.
/// </summary>
internal sealed class LdapConnection(TcpClient client, string name) : IAsyncDisposable
{
    private const int MaxMessageLength = 1 << 20;

    /// <summary>Limit of entries in a search result. A second one is already an error.</summary>
    private const int MaxEntries = 2;

    private static readonly Asn1Tag s_bindRequestTag = new(TagClass.Application, 0);
    private static readonly Asn1Tag s_bindResponseTag = new(TagClass.Application, 1);
    private static readonly Asn1Tag s_searchRequestTag = new(TagClass.Application, 3);
    private static readonly Asn1Tag s_searchEntryTag = new(TagClass.Application, 4);
    private static readonly Asn1Tag s_searchDoneTag = new(TagClass.Application, 5);
    private static readonly Asn1Tag s_searchReferenceTag = new(TagClass.Application, 19);
    private static readonly Asn1Tag s_extendedRequestTag = new(TagClass.Application, 23);
    private static readonly Asn1Tag s_extendedResponseTag = new(TagClass.Application, 24);

    private Stream _stream = client.GetStream();
    private int _lastMessageId;

    /// <inheritdoc cref="GetName"/>
    internal string Name => name;

    /// <summary>The server's name and address, for messages.</summary>
    internal static string GetName(string server, IPEndPoint endPoint) =>
        IPAddress.TryParse(server, out _) ? $"{endPoint}" : $"{server} ({endPoint})";

    /// <summary>
    /// Runs the steps that are the same for all users: connects, encrypts, and binds for the search, as far as the
    /// options ask for that.
    /// </summary>
    /// <exception cref="IOException">The server is unreachable, or a step failed. For the same reasons,
    /// <see cref="SocketException"/> and
    /// <see cref="System.Security.Authentication.AuthenticationException"/>.</exception>
    internal static async Task<LdapConnection> OpenAsync(
        LdapOptions options,
        string server,
        IPEndPoint endPoint,
        CancellationToken cancellation
    )
    {
        TcpClient socket = new();
        LdapConnection? connection = null;
        try
        {
            await socket.ConnectAsync(endPoint, cancellation);
            connection = new(socket, GetName(server, endPoint));
            if (options.UsesStartTls)
                await connection.StartTlsAsync(cancellation);
            if (options.UsesStartTls || options.UsesLdaps)
                await connection.EncryptAsync(server, cancellation);
            if (options.BaseDn is not null)
                await connection.BindForSearchAsync(options, cancellation);
            return connection;
        }
        catch
        {
            if (connection is not null)
                await connection.DisposeAsync();
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Checks a name and a password.</summary>
    internal async Task<LdapResult> BindAsync(string distinguishedName, string password, CancellationToken cancellation)
    {
        var request = EncodeMessage(s_bindRequestTag, writer =>
        {
            writer.WriteInteger(3);
            writer.WriteOctetString(Encoding.UTF8.GetBytes(distinguishedName));
            writer.WriteOctetString(Encoding.UTF8.GetBytes(password), new Asn1Tag(TagClass.ContextSpecific, 0));
        });
        await _stream.WriteAsync(request, cancellation);
        return ReadResult(await ReceiveAsync(cancellation), s_bindResponseTag);
    }

    /// <summary>The names of entries that match a filter, at most two. Null if the filter is invalid.</summary>
    /// <exception cref="IOException">The server rejected the search.</exception>
    internal async Task<List<string>?> SearchAsync(LdapOptions options, string filter, CancellationToken cancellation)
    {
        var isFilterValid = false;
        var request = EncodeMessage(s_searchRequestTag, writer =>
        {
            writer.WriteOctetString(Encoding.UTF8.GetBytes(options.BaseDn!));
            writer.WriteEncodedValue([0x0A, 1, (byte)options.Scope]);
            writer.WriteEncodedValue([0x0A, 1, 0]);
            writer.WriteInteger(MaxEntries);
            writer.WriteInteger(0);
            writer.WriteBoolean(false);
            isFilterValid = LdapFilter.TryWrite(filter, writer);
            using (writer.PushSequence())
                writer.WriteOctetString("1.1"u8);
        });
        if (!isFilterValid)
            return null;
        await _stream.WriteAsync(request, cancellation);
        List<string> names = [];
        while (true)
        {
            var response = await ReceiveAsync(cancellation);
            var tag = response.PeekTag();
            if (tag.HasSameClassAndValue(s_searchReferenceTag))
            {
                response.ReadEncodedValue();
            }
            else if (tag.HasSameClassAndValue(s_searchEntryTag))
            {
                names.Add(Encoding.UTF8.GetString(response.ReadSequence(s_searchEntryTag).ReadOctetString()));
                if (names.Count > MaxEntries)
                    throw new IOException("the directory server returned more entries than requested");
            }
            else
            {
                var result = ReadResult(response, s_searchDoneTag);
                return result.Code is LdapResultCode.Success or LdapResultCode.SizeLimitExceeded
                    ? names
                    : throw new IOException($"the directory server rejected the search: {result}");
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stream.DisposeAsync();
        client.Dispose();
    }

    private async Task StartTlsAsync(CancellationToken cancellation)
    {
        var request = EncodeMessage(s_extendedRequestTag, writer =>
            writer.WriteOctetString("1.3.6.1.4.1.1466.20037"u8, new Asn1Tag(TagClass.ContextSpecific, 0))
        );
        await _stream.WriteAsync(request, cancellation);
        var result = ReadResult(await ReceiveAsync(cancellation), s_extendedResponseTag);
        if (result.Code != LdapResultCode.Success)
            throw new IOException($"the directory server refused TLS: {result}");
    }

    private async Task BindForSearchAsync(LdapOptions options, CancellationToken cancellation)
    {
        var result = await BindAsync(options.BindDn ?? "", options.BindPassword ?? "", cancellation);
        if (result.Code != LdapResultCode.Success)
            throw new IOException($"could not bind for the search: {result}");
    }

    private async Task EncryptAsync(string server, CancellationToken cancellation)
    {
        var trust = LdapTrust.Load();
        SslStream sslStream = new(_stream, leaveInnerStreamOpen: false);
        _stream = sslStream;
        await sslStream.AuthenticateAsClientAsync(trust.CreateOptions(server), cancellation);
    }

    private byte[] EncodeMessage(Asn1Tag operation, Action<AsnWriter> write)
    {
        AsnWriter writer = new(AsnEncodingRules.BER);
        using (writer.PushSequence())
        {
            writer.WriteInteger(++_lastMessageId);
            using (writer.PushSequence(operation))
                write(writer);
        }

        return writer.Encode();
    }

    /// <summary>Reads the response to the last request, and returns a reader positioned at its operation.</summary>
    private async Task<AsnReader> ReceiveAsync(CancellationToken cancellation)
    {
        while (true)
        {
            AsnReader message = new(await ReadMessageAsync(cancellation), AsnEncodingRules.BER);
            var envelope = message.ReadSequence();
            if (envelope.TryReadInt32(out var id) && id == _lastMessageId)
                return envelope;
            if (id == 0)
                throw new IOException("the directory server closed the connection");
        }
    }

    private async Task<byte[]> ReadMessageAsync(CancellationToken cancellation)
    {
        var header = new byte[6];
        await _stream.ReadExactlyAsync(header.AsMemory(0, 2), cancellation);
        var lengthByteCount = header[1] < 0x80 ? 0 : header[1] & 0x7F;
        if (header[0] != 0x30 || header[1] == 0x80 || lengthByteCount > 4)
            throw new IOException("the directory server does not speak LDAP");
        await _stream.ReadExactlyAsync(header.AsMemory(2, lengthByteCount), cancellation);
        long length = lengthByteCount == 0 ? header[1] : 0;
        for (var i = 0; i < lengthByteCount; i++)
            length = (length << 8) | header[2 + i];
        if (length > MaxMessageLength)
            throw new IOException("a message from the directory server is too long");
        var message = new byte[2 + lengthByteCount + (int)length];
        header.AsSpan(0, 2 + lengthByteCount).CopyTo(message);
        await _stream.ReadExactlyAsync(message.AsMemory(2 + lengthByteCount), cancellation);
        return message;
    }

    private static LdapResult ReadResult(AsnReader response, Asn1Tag expectedTag)
    {
        if (!response.PeekTag().HasSameClassAndValue(expectedTag))
            throw new IOException("the directory server sent an unexpected response");
        var fields = response.ReadSequence(expectedTag);
        var code = fields.ReadEnumeratedValue<LdapResultCode>();

        // The name of the nearest entry that exists.
        fields.ReadOctetString();
        return new LdapResult(code, Encoding.UTF8.GetString(fields.ReadOctetString()));
    }
}
