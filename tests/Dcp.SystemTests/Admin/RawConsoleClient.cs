using System.Buffers;
using System.Globalization;
using System.Net.Sockets;
using Dcp.SystemTests.Support;
using Dcp.Wire;

namespace Dcp.SystemTests.Admin;

/// <summary>
/// A console client that returns protocol details: column types, command tags and error fields.
/// </summary>
internal sealed class RawConsoleClient : IDisposable
{
    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly MessageAssembler _assembler = new(1024 * 1024);
    private readonly byte[] _buffer = new byte[64 * 1024];
    private ReadOnlyMemory<byte> _unreadInput;

    internal static async Task<RawConsoleClient> OpenAsync(PoolerProcess pooler)
    {
        RawConsoleClient console = new();
        await console._socket.ConnectAsync("127.0.0.1", pooler.Port, TestContext.Current.CancellationToken);
        await console.QueryAsync(output =>
            FrontendMessages.WriteStartupMessage(
                output,
                StartupCode.Protocol30,
                [new("user", Users.Admin), new("database", "pgbouncer")]
            )
        );
        return console;
    }

    /// <summary>Columns (<c>name:oid</c>), tags and errors of the response, in order; rows are left out.</summary>
    internal Task<List<string>> QueryAsync(string command) =>
        QueryAsync(output => FrontendMessages.WriteQuery(output, command));

    public void Dispose()
    {
        _socket.Dispose();
        _assembler.Dispose();
    }

    private async Task<List<string>> QueryAsync(Action<IBufferWriter<byte>> write)
    {
        ArrayBufferWriter<byte> output = new();
        write(output);
        await _socket.SendAsync(output.WrittenMemory, TestContext.Current.CancellationToken);
        List<string> received = [];
        while (true)
        {
            while (ReadNextMessage(received) is { } isComplete)
            {
                if (isComplete)
                    return received;
            }

            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
            timeout.CancelAfter(TimeSpan.FromSeconds(30));
            var count = await _socket.ReceiveAsync(_buffer, timeout.Token);
            if (count == 0)
                return [.. received, "the end"];
            _unreadInput = _buffer.AsMemory(0, count);
        }
    }

    /// <summary>Reads one message. Returns true for ReadyForQuery, and null if more input is needed.</summary>
    private bool? ReadNextMessage(List<string> received)
    {
        var result = _assembler.Next(_unreadInput.Span, out var consumed, out var type, out var body);
        string? line = null;
        if (result == AssembleResult.Message)
        {
            line = (BackendCode)type switch
            {
                BackendCode.RowDescription => FormatColumns(body),
                BackendCode.CommandComplete => CommandCompleteMessage.TryParse(body, out var tag)
                    ? System.Text.Encoding.UTF8.GetString(tag.Tag)
                    : null,
                BackendCode.ErrorResponse or BackendCode.NoticeResponse => FormatError(body),
                BackendCode.EmptyQueryResponse => "empty",
                _ => null,
            };
        }

        _unreadInput = _unreadInput[consumed..];
        if (result == AssembleResult.NeedMore)
            return null;
        Assert.Equal(AssembleResult.Message, result);
        if (line is not null)
            received.Add(line);
        _assembler.Reset();
        return (BackendCode)type == BackendCode.ReadyForQuery;
    }

    private static string FormatColumns(ReadOnlySpan<byte> body)
    {
        Assert.True(RowDescriptionMessage.TryParse(body, out var message));
        List<string> columns = [];
        foreach (var field in message)
            columns.Add(string.Create(CultureInfo.InvariantCulture, $"{field.Name}:{field.TypeOid}"));
        return string.Join(' ', columns);
    }

    private static string? FormatError(ReadOnlySpan<byte> body) =>
        ErrorFields.TryParse(body, out var error) && error!.Severity != "NOTICE"
            ? $"{error.Severity} {error.SqlState} {error.Message}"
            : null;
}
