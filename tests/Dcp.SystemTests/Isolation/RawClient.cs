using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Dcp.SystemTests.Support;
using Dcp.Wire;

namespace Dcp.SystemTests.Isolation;

/// <summary>
/// A client that sends bytes as they are, in whatever pieces, and returns responses as lines of text.
/// </summary>
internal sealed class RawClient : IDisposable
{
    /// <summary>The last line of a response if the connection has closed.</summary>
    public const string ConnectionEnded = "the connection ended";

    private const int MaxMessageLength = 64 * 1024 * 1024;

    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(60);

    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly MessageAssembler _assembler = new(MaxMessageLength);
    private readonly byte[] _buffer = new byte[64 * 1024];
    private List<string> _responseLines = [];
    private int _readyCount;

    /// <summary>
    /// The reported parameters with their last values, without those that describe the pooler itself.
    /// </summary>
    public SortedDictionary<string, string> Parameters { get; } = new(StringComparer.Ordinal);

    /// <summary>The last response left a transaction open, or a failed one.</summary>
    public bool IsInTransaction { get; private set; }

    /// <summary>Logs in as a user with trust authentication.</summary>
    /// <param name="startup">Parameters beyond user and database.</param>
    public static Task<RawClient> LogInAsync(
        int port,
        string database,
        string user,
        params KeyValuePair<string, string>[] startup
    ) => LogInAsync(new IPEndPoint(IPAddress.Loopback, port), database, user, startup);

    public static async Task<RawClient> LogInAsync(
        IPEndPoint address,
        string database,
        string user,
        params KeyValuePair<string, string>[] startup
    )
    {
        RawClient client = new();
        await client._socket.ConnectAsync(address, TestContext.Current.CancellationToken);
        ArrayBufferWriter<byte> packet = new();
        FrontendMessages.WriteStartupMessage(
            packet,
            StartupCode.Protocol30,
            [new("user", user), new("database", database), .. startup]
        );
        await client.SendAsync(packet.WrittenMemory);
        var response = await client.ReceiveAsync(1);
        Assert.True(response.Count == 0, $"{user} cannot log in: {string.Join(", ", response)}");
        return client;
    }

    /// <summary>Sends messages, and waits for all their responses.</summary>
    public async Task<List<string>> QueryAsync(Request request)
    {
        await SendAsync(request);
        return await ReceiveAsync(request.ResponseCount);
    }

    public Task<List<string>> QueryAsync(string sql) => QueryAsync(Request.Query(sql));

    public Task SendAsync(Request request) => SendAsync(request.Bytes, request.SplitPoints);

    /// <summary>
    /// Reads rows and errors up to the given number of ReadyForQuery messages. A closed connection adds a last line.
    /// </summary>
    public async Task<List<string>> ReceiveAsync(int responseCount)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(ResponseTimeout);
        while (_readyCount < responseCount)
        {
            var length = 0;
            try
            {
                length = await _socket.ReceiveAsync(_buffer, timeout.Token);
            }
            catch (SocketException)
            {
                // A connection reset also counts as the end of the connection.
            }
            catch (OperationCanceledException)
            {
                Assert.Fail($"No answer any more after: {string.Join(", ", _responseLines)}");
            }

            if (length == 0)
            {
                _responseLines.Add(ConnectionEnded);
                break;
            }

            HandleInput(_buffer.AsSpan(0, length));
        }

        _readyCount -= responseCount;
        var response = _responseLines;
        _responseLines = [];
        return response;
    }

    /// <summary>
    /// Sends Terminate, and waits until the other side has closed. Its server is free then.
    /// </summary>
    public async Task TerminateAsync()
    {
        ArrayBufferWriter<byte> terminate = new();
        FrontendMessages.WriteTerminate(terminate);
        await SendAsync(terminate.WrittenMemory);
        await ReceiveAsync(int.MaxValue);
        Dispose();
    }

    public void Dispose()
    {
        _socket.Dispose();
        _assembler.Dispose();
    }

    private async Task SendAsync(ReadOnlyMemory<byte> bytes, params int[] splitPoints)
    {
        try
        {
            await Splitter.SendAsync(_socket, bytes, splitPoints);
        }
        catch (SocketException)
        {
            // The next read will report the end of the connection.
        }
    }

    private void HandleInput(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var result = _assembler.Next(bytes, out var consumed, out var type, out var body);
            bytes = bytes[consumed..];
            if (result == AssembleResult.NeedMore)
                continue;
            Assert.Equal(AssembleResult.Message, result);
            HandleInput((BackendCode)type, body);
        }
    }

    private void HandleInput(BackendCode code, ReadOnlySpan<byte> body)
    {
        switch (code)
        {
            case BackendCode.ReadyForQuery:
                _readyCount++;
                IsInTransaction = body[0] != (byte)TransactionStatus.Idle;
                break;
            case BackendCode.DataRow when DataRowMessage.TryParse(body, out var row):
                _responseLines.Add(FormatRow(row));
                break;
            case BackendCode.CopyData:
                _responseLines.Add(Encoding.UTF8.GetString(body).TrimEnd('\n'));
                break;
            case BackendCode.FunctionCallResponse:
                _responseLines.Add(Encoding.UTF8.GetString(body[4..]));
                break;
            case BackendCode.ErrorResponse when ErrorFields.TryParse(body, out var error):
                _responseLines.Add($"error {error!.SqlState}: {error.Message}");
                break;
            case BackendCode.ParameterStatus
                when ParameterStatusMessage.TryParse(body, out var parameter)
                    && !parameter.Name.StartsWith("pgbouncer."u8):
                Parameters[Encoding.UTF8.GetString(parameter.Name)] = Encoding.UTF8.GetString(parameter.Value);
                break;
        }
    }

    private static string FormatRow(DataRowMessage row)
    {
        List<string> values = [];
        foreach (var value in row.Values)
            values.Add(value.IsNull ? "NULL" : Encoding.UTF8.GetString(value.Bytes));
        return string.Join('|', values);
    }
}
