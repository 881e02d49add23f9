using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Dcp.Client;
using Dcp.Wire;

namespace Dcp.Tests.Client;

/// <summary>The client over a stream that has the server's answers ready.</summary>
public sealed class SimpleQueryClientTests
{
    private static readonly SimpleQuerySettings s_settings = new(
        new IPEndPoint(IPAddress.Loopback, 1),
        "me",
        "app",
        Password: null,
        "test"
    );

    private readonly ArrayBufferWriter<byte> _answers = new();

    public SimpleQueryClientTests()
    {
        BackendMessages.WriteAuthenticationOk(_answers);
        BackendMessages.WriteReadyForQuery(_answers, TransactionStatus.Idle);
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Rows_are_found_by_the_names_of_their_columns()
    {
        BackendMessages.WriteRowDescription(_answers, FieldDescription.Text("a"), FieldDescription.Text("b"));
        BackendMessages.WriteDataRow(_answers, "1", null);
        BackendMessages.WriteCommandComplete(_answers, "SHOW");
        BackendMessages.WriteReadyForQuery(_answers, TransactionStatus.Idle);
        using var client = await LogInAsync();

        var answer = await client.QueryAsync("SHOW X", Token);

        Assert.Equal("SHOW", answer.Tag);
        Assert.Equal(["1", null], Assert.Single(answer.Rows));
        Assert.Equal(("1", ""), (answer.RowsByColumn()[0]["a"], answer.RowsByColumn()[0]["b"]));
    }

    [Fact]
    public async Task After_an_error_the_next_query_has_its_own_answer()
    {
        BackendMessages.WriteErrorResponse(_answers, ErrorFields.Create("ERROR", "42601", "no such thing"));
        BackendMessages.WriteReadyForQuery(_answers, TransactionStatus.Idle);
        BackendMessages.WriteCommandComplete(_answers, "PAUSE");
        BackendMessages.WriteReadyForQuery(_answers, TransactionStatus.Idle);
        using var client = await LogInAsync();

        var error = await Assert.ThrowsAsync<ServerErrorException>(() => client.QueryAsync("X", Token));

        Assert.Equal(("42601", "no such thing"), (error.SqlState, error.Message));
        Assert.Equal("PAUSE", (await client.QueryAsync("PAUSE", Token)).Tag);
    }

    [Fact]
    public async Task A_server_that_ends_the_connection_has_not_answered()
    {
        using var client = await LogInAsync();

        await Assert.ThrowsAsync<IOException>(() => client.QueryAsync("SHUTDOWN", Token));
    }

    [Fact]
    public async Task A_missing_socket_is_called_that()
    {
        var settings = s_settings with { EndPoint = SimpleQuerySettings.SocketOf("/nowhere/.s.PGSQL.5432") };

        var error = await Assert.ThrowsAsync<SocketException>(() => SimpleQueryClient.ConnectAsync(settings, Token));

        Assert.Equal("no such socket", error.Message);
    }

    private Task<SimpleQueryClient> LogInAsync() =>
        SimpleQueryClient.LogInAsync(new Answers(_answers.WrittenSpan.ToArray()), s_settings, Token);

    /// <summary>A server's side of a stream: accepts writes, and returns the prepared bytes a few at a time.</summary>
    private sealed class Answers(byte[] bytes) : MemoryStream(bytes)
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
