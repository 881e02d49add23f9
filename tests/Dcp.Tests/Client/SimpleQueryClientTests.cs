using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Dcp.Client;
using Dcp.Wire;

namespace Dcp.Tests.Client;

/// <summary>Tests the client on a stream of canned server responses.</summary>
public sealed class SimpleQueryClientTests
{
    private static readonly SimpleQuerySettings s_settings = new(
        new IPEndPoint(IPAddress.Loopback, 1),
        "me",
        "app",
        Password: null,
        "test"
    );

    private readonly ArrayBufferWriter<byte> _responses = new();

    public SimpleQueryClientTests()
    {
        BackendMessages.WriteAuthenticationOk(_responses);
        BackendMessages.WriteReadyForQuery(_responses, TransactionStatus.Idle);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Rows_are_found_by_the_names_of_their_columns()
    {
        BackendMessages.WriteRowDescription(_responses, FieldDescription.Text("a"), FieldDescription.Text("b"));
        BackendMessages.WriteDataRow(_responses, "1", null);
        BackendMessages.WriteCommandComplete(_responses, "SHOW");
        BackendMessages.WriteReadyForQuery(_responses, TransactionStatus.Idle);
        using var client = await LogInAsync();

        var response = await client.QueryAsync("SHOW X", Cancellation);

        Assert.Equal("SHOW", response.Tag);
        Assert.Equal(["1", null], Assert.Single(response.Rows));
        Assert.Equal(("1", ""), (response.RowsByColumn()[0]["a"], response.RowsByColumn()[0]["b"]));
    }

    [Fact]
    public async Task After_an_error_the_next_query_has_its_own_response()
    {
        BackendMessages.WriteErrorResponse(_responses, ErrorFields.Create("ERROR", "42601", "no such thing"));
        BackendMessages.WriteReadyForQuery(_responses, TransactionStatus.Idle);
        BackendMessages.WriteCommandComplete(_responses, "PAUSE");
        BackendMessages.WriteReadyForQuery(_responses, TransactionStatus.Idle);
        using var client = await LogInAsync();

        var error = await Assert.ThrowsAsync<ServerErrorException>(() => client.QueryAsync("X", Cancellation));

        Assert.Equal(("42601", "no such thing"), (error.SqlState, error.Message));
        Assert.Equal("PAUSE", (await client.QueryAsync("PAUSE", Cancellation)).Tag);
    }

    [Fact]
    public async Task A_disconnect_before_the_response_throws_an_IOException()
    {
        using var client = await LogInAsync();

        await Assert.ThrowsAsync<IOException>(() => client.QueryAsync("SHUTDOWN", Cancellation));
    }

    [Fact]
    public async Task A_missing_socket_is_reported_as_such()
    {
        var settings = s_settings with { EndPoint = SimpleQuerySettings.CreateUnixEndPoint("/nowhere/.s.PGSQL.5432") };

        var error = await Assert.ThrowsAsync<SocketException>(() =>
            SimpleQueryClient.ConnectAsync(settings, Cancellation)
        );

        Assert.Equal("no such socket", error.Message);
    }

    private Task<SimpleQueryClient> LogInAsync() =>
        SimpleQueryClient.LogInAsync(
            new CannedResponseStream(_responses.WrittenSpan.ToArray()),
            s_settings,
            Cancellation
        );

    /// <summary>A server's side of a stream: accepts writes, and returns the prepared bytes a few at a time.</summary>
    private sealed class CannedResponseStream(byte[] bytes) : MemoryStream(bytes)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            base.ReadAsync(buffer[..Math.Min(3, buffer.Length)], cancellationToken);

        public override ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer,
            CancellationToken cancellationToken = default
        ) => ValueTask.CompletedTask;

        public override void Write(ReadOnlySpan<byte> buffer) { }
    }
}
