using System.Buffers;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using Dcp.Wire;
using Dcp.Wire.Authentication;
using ChannelBindingKind = System.Security.Authentication.ExtendedProtection.ChannelBindingKind;

namespace Dcp.Client;

/// <summary>
/// A minimal client for PostgreSQL's protocol, with simple queries and values as text. Npgsql cannot be used for the
/// console, which only accepts simple queries, nor for probes, which start often and need the original errors. Used by
/// one task at a time.
/// </summary>
public sealed class SimpleQueryClient : IDisposable
{
    private const int MaxMessageLength = 1 << 20;

    private readonly SimpleQuerySettings _settings;
    private readonly MessageAssembler _assembler = new(MaxMessageLength);
    private readonly byte[] _readBuffer = new byte[16 * 1024];
    private readonly Stream _stream;
    private BackendLogin? _login;
    private bool _isIdle;
    private int _readStart;
    private int _readEnd;

    internal SimpleQueryClient(SimpleQuerySettings settings, Stream stream) =>
        (_settings, _stream) = (settings, stream);

    /// <exception cref="SocketException">The server cannot be reached.</exception>
    /// <exception cref="IOException">The server closes the connection, speaks another protocol, or does not have the
    /// required TLS.</exception>
    /// <exception cref="ServerErrorException">The server refuses the login.</exception>
    public static async Task<SimpleQueryClient> ConnectAsync(
        SimpleQuerySettings settings,
        CancellationToken cancellation
    )
    {
        var stream = await OpenStreamAsync(settings, cancellation).ConfigureAwait(false);
        return await LogInAsync(stream, settings, cancellation).ConfigureAwait(false);
    }

    /// <param name="stream">An open connection, which belongs to the client from now on.</param>
    /// <exception cref="IOException">The server closes the connection, or speaks another protocol.</exception>
    /// <exception cref="ServerErrorException">The server refuses the login.</exception>
    public static async Task<SimpleQueryClient> LogInAsync(
        Stream stream,
        SimpleQuerySettings settings,
        CancellationToken cancellation
    )
    {
        SimpleQueryClient client = new(settings, stream);
        try
        {
            await client.LogInAsync(cancellation).ConfigureAwait(false);
            client._isIdle = true;
            return client;
        }
        catch
        {
            client.Dispose();
            throw;
        }
    }

    /// <exception cref="ServerErrorException">The server sent an error, even if it then closed the
    /// connection.</exception> <exception cref="IOException">The connection was lost.</exception>
    public async Task<SimpleQueryResult> QueryAsync(string text, CancellationToken cancellation)
    {
        ArrayBufferWriter<byte> output = new();
        FrontendMessages.WriteQuery(output, text);
        IReadOnlyList<FieldDescription> columns = [];
        List<string?[]> rows = [];
        List<ErrorFields> notices = [];
        var tag = "";
        ServerErrorException? error = null;
        _isIdle = false;
        try
        {
            await _stream.WriteAsync(output.WrittenMemory, cancellation).ConfigureAwait(false);
            while (true)
            {
                var (type, body) = await ReadMessageAsync(cancellation).ConfigureAwait(false);
                if (type == BackendCode.ReadyForQuery)
                    break;
                if (type == BackendCode.DataRow)
                    rows.Add(ReadRow(body));
                else if (type == BackendCode.RowDescription)
                    columns = ReadColumns(body);
                else if (type == BackendCode.ErrorResponse)
                    error ??= new ServerErrorException(ReadErrorFields(body));
                else if (type == BackendCode.NoticeResponse)
                    notices.Add(ReadErrorFields(body));
                else if (type == BackendCode.CommandComplete)
                    tag = Encoding.UTF8.GetString(body.AsSpan().TrimEnd((byte)0));
            }
        }
        catch (Exception e) when (e is IOException or SocketException && error is not null)
        {
            throw error;
        }

        _isIdle = true;
        return error is null ? new SimpleQueryResult(columns, rows, tag, notices) : throw error;
    }

    /// <summary>
    /// Asks the server to cancel the running query, over a connection of its own. The query's response shows whether
    /// that has succeeded. May be called during the query.
    /// </summary>
    public async Task CancelAsync(CancellationToken cancellation)
    {
        ArrayBufferWriter<byte> output = new();
        FrontendMessages.WriteCancelRequest(output, _login!.ProcessId, _login.CancelKey.Span);
        await using var stream = await OpenStreamAsync(_settings, cancellation).ConfigureAwait(false);
        await stream.WriteAsync(output.WrittenMemory, cancellation).ConfigureAwait(false);
        await stream.ReadAsync(new byte[1], cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Ends the client without a message. The stream stays open for its owner, who can continue with another protocol.
    /// </summary>
    public void Detach() => _assembler.Dispose();

    /// <summary>
    /// Sends Terminate if the last response was complete, so that the server does not log a lost client.
    /// </summary>
    public void Dispose()
    {
        if (_isIdle)
            SendTerminate();
        _assembler.Dispose();
        _stream.Dispose();
    }

    private void SendTerminate()
    {
        _isIdle = false;
        ArrayBufferWriter<byte> output = new();
        FrontendMessages.WriteTerminate(output);
        try
        {
            _stream.WriteTimeout = 1000;
            _stream.Write(output.WrittenSpan);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or InvalidOperationException)
        {
            // The server has already closed the connection.
        }
    }

    internal static async Task<Stream> OpenStreamAsync(SimpleQuerySettings settings, CancellationToken cancellation)
    {
        var endPoint = settings.EndPoint;
        var socket = endPoint switch
        {
            UnixDomainSocketEndPoint => new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified),
            IPEndPoint => new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true },
            _ => new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true },
        };
        try
        {
            await socket.ConnectAsync(endPoint, cancellation).ConfigureAwait(false);
            NetworkStream stream = new(socket, ownsSocket: true);
            return settings.Encrypt is { } encrypt ? await encrypt(stream, cancellation).ConfigureAwait(false) : stream;
        }
        catch (SocketException e)
            when (e.SocketErrorCode == SocketError.AddressNotAvailable && endPoint is UnixDomainSocketEndPoint)
        {
            socket.Dispose();
            throw new SocketException((int)e.SocketErrorCode, ConnectError.Describe(e.SocketErrorCode, endPoint));
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    internal async Task SendStartupAsync(CancellationToken cancellation)
    {
        ArrayBufferWriter<byte> output = new();
        FrontendMessages.WriteStartupMessage(
            output,
            StartupCode.Protocol30,
            [
                new("user", _settings.User),
                new("database", _settings.Database),
                new("application_name", _settings.ApplicationName),
            ]
        );
        await _stream.WriteAsync(output.WrittenMemory, cancellation).ConfigureAwait(false);
    }

    /// <exception cref="ServerErrorException">The next message is an error, which ends a login.</exception>
    internal async Task<(BackendCode Type, byte[] Body)> ReadLoginMessageAsync(CancellationToken cancellation)
    {
        var (type, body) = await ReadMessageAsync(cancellation).ConfigureAwait(false);
        return type == BackendCode.ErrorResponse ? throw new ServerErrorException(ReadErrorFields(body)) : (type, body);
    }

    private async Task LogInAsync(CancellationToken cancellation)
    {
        await SendStartupAsync(cancellation).ConfigureAwait(false);
        ArrayBufferWriter<byte> output = new();
        _login = new(
            _settings.Password is { } password
                ? ServerCredentials.FromPassword(_settings.User, password)
                : ServerCredentials.None(_settings.User),
            binding: _settings.AuthPolicy.BindingMode == ChannelBindingMode.Require ? GetChannelBinding() : null
        )
        {
            Policy = _settings.AuthPolicy,
        };
        for (var step = LoginStep.Continue; step == LoginStep.Continue; )
        {
            var (type, body) = await ReadLoginMessageAsync(cancellation).ConfigureAwait(false);
            output.ResetWrittenCount();
            step = _login.Receive((byte)type, body, output);
            if (step == LoginStep.Failed)
                throw new LoginRefusedException(_login.Failure!.Message);
            await _stream.WriteAsync(output.WrittenMemory, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Null without TLS. .NET returns a header, then the binding's name and the certificate's hash.</summary>
    private ChannelBinding? GetChannelBinding()
    {
        using var token = (_stream as SslStream)?.TransportContext.GetChannelBinding(ChannelBindingKind.Endpoint);
        if (token is null)
            return null;
        var bytes = new byte[token.Size];
        Marshal.Copy(token.DangerousGetHandle(), bytes, 0, bytes.Length);
        var bindingPrefix = "tls-server-end-point:"u8;
        return ChannelBinding.TlsServerEndPoint(
            bytes.AsSpan(bytes.AsSpan().IndexOf(bindingPrefix) + bindingPrefix.Length)
        );
    }

    private async Task<(BackendCode Type, byte[] Body)> ReadMessageAsync(CancellationToken cancellation)
    {
        while (true)
        {
            if (TryReadMessage(out (BackendCode, byte[]) message))
                return message;
            _readStart = 0;
            _readEnd = await _stream.ReadAsync(_readBuffer.AsMemory(), cancellation).ConfigureAwait(false);
            if (_readEnd == 0)
                throw new IOException("the connection was closed");
        }
    }

    private bool TryReadMessage(out (BackendCode Type, byte[] Body) message)
    {
        var result = _assembler.Next(
            _readBuffer.AsSpan(_readStart, _readEnd - _readStart),
            out var consumed,
            out var type,
            out var body
        );
        _readStart += consumed;
        message = ((BackendCode)type, body.ToArray());
        return result switch
        {
            AssembleResult.Message => true,
            AssembleResult.NeedMore => false,
            _ => throw new IOException("received data that is not a PostgreSQL message"),
        };
    }

    private static ErrorFields ReadErrorFields(byte[] body) =>
        ErrorFields.TryParse(body, out var fields)
            ? fields!
            : ErrorFields.Create("ERROR", "", "malformed error response");

    private static List<FieldDescription> ReadColumns(byte[] body)
    {
        if (!RowDescriptionMessage.TryParse(body, out var message))
            throw new IOException("malformed row description");
        List<FieldDescription> columns = [];
        foreach (var field in message)
            columns.Add(field);
        return columns;
    }

    private static string?[] ReadRow(byte[] body)
    {
        if (!DataRowMessage.TryParse(body, out var message))
            throw new IOException("malformed data row");
        return message.ToStrings();
    }
}

/// <summary>The client has ended the login: a password is missing, or the server did not prove its identity.</summary>
public sealed class LoginRefusedException(string message) : IOException(message);
