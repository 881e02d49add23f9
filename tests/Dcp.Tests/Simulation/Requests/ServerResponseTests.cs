using System.Buffers;
using System.Security.Cryptography;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Simulation;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>Server responses that dcp reads for its own use, and the state that it keeps from them.</summary>
public sealed class ServerResponseTests
{
    [Fact]
    public async Task A_response_followed_by_more_messages_does_not_count_as_complete()
    {
        await using var world = World.Start();
        var server = AcquireServer(world);
        Assert.Equal(
            (true, TransactionStatus.Idle),
            (PeekResponse(WriteResponse).IsComplete, PeekResponse(WriteResponse).Status)
        );
        Assert.False(
            PeekResponse(output =>
            {
                WriteResponse(output);
                BackendMessages.WriteNoticeResponse(output, ErrorFields.Create("NOTICE", "00000", "more"));
            }).IsComplete
        );

        static void WriteResponse(IBufferWriter<byte> output)
        {
            BackendMessages.WriteCommandComplete(output, "UPDATE 1");
            BackendMessages.WriteReadyForQuery(output, TransactionStatus.Idle);
        }

        BufferedResponse PeekResponse(Action<IBufferWriter<byte>> write)
        {
            using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            BufferedResponse response = default;
            MemoryTransport.RunInContext(server.Reactor, () =>
            {
                var connection = server.Connection!;
                connection.PrependInput(MessageBytes.From(write));
                response = BufferedResponse.Peek(server, isQuery: true, hash);
                Assert.False(response.IsPartial);
                connection.Consume(connection.Input.Length);
            });
            return response;
        }
    }

    /// <summary>
    /// The client has sent two requests, and notifications arrive before the response to the second one.
    /// </summary>
    [Fact]
    public async Task Messages_after_a_dropped_response_belong_to_the_next_one()
    {
        await using var world = World.Start();
        var server = AcquireServer(world);
        MemoryTransport.RunInContext(server.Reactor, () =>
        {
            server.RouteNotifications(_ => Assert.Fail("the notification belongs to the next answer"));
            server.Replies.OnSent(RequestKind.Query);
            server.Replies.OnSent(RequestKind.Query);
            var connection = server.Connection!;
            connection.PrependInput(
                MessageBytes.From(output =>
                {
                    BackendMessages.WriteCommandComplete(output, "UPDATE 1");
                    BackendMessages.WriteReadyForQuery(output, TransactionStatus.Idle);
                    ServerMessages.WriteNotificationResponse(output, 1, "channel", "payload");
                })
            );
            var discardTask = ServerQuery.DiscardResponseAsync(server, TimeSpan.FromSeconds(10));

            Assert.True(discardTask.IsCompletedSuccessfully);
            Assert.Equal((byte)BackendCode.NotificationResponse, connection.Input[0]);
            Assert.True(server.Replies.IsBusy);
        });
    }

    /// <summary>Without the restored owner, the client would wait forever for its server's next response.</summary>
    [Fact]
    public async Task An_internal_query_restores_the_connection_s_owner()
    {
        await using var world = World.Start();
        var server = AcquireServer(world);
        Signal owner = new(server.Reactor);
        Task<ServerQueryResult>? pendingQuery = null;
        MemoryTransport.RunInContext(server.Reactor, () =>
        {
            server.Connection!.Owner = owner;
            pendingQuery = ServerQuery.QueryAsync(server, "echo here");
            Assert.NotSame(owner, server.Connection!.Owner);
        });
        world.Run();

        Assert.Equal("here", (await pendingQuery!).FirstValue);
        Assert.Same(owner, server.Connection!.Owner);
    }

    /// <summary>dcp sets values in UTF8, so it could not restore one that it read in another encoding.</summary>
    [Theory]
    [InlineData("LATIN1", "grün", true)]
    [InlineData("LATIN1", "green", false)]
    [InlineData("UTF8", "grün", false)]
    public async Task A_setting_that_cannot_be_restored_pins_its_client(string encoding, string value, bool isPinned)
    {
        await using var world = World.Start();
        var client = world.Login("alice", "app", ("client_encoding", encoding));
        Assert.Null(client.Execute($"set app.colour to '{value}'").Error);
        var session = world.Pooler.Host.CancelKeys.Find(client.ProcessId, client.CancelKey.Span)!;

        Assert.Equal(isPinned, session.RetainsServer);
    }

    /// <summary>The next client's currval and lastval must not reveal the previous client's values.</summary>
    [Fact]
    public async Task A_server_s_sequence_values_belong_to_no_client_once_two_have_used_it()
    {
        await using var world = World.Start();
        var server = AcquireServer(world);
        server.Residue.OnSequencesDiscarded();
        server.Residue.OnSequenceUsed(7, hasCurrentValues: true);
        server.Residue.OnSequenceUsed(7, hasCurrentValues: true);
        Assert.Equal(7, server.Residue.SequenceOwnerId);
        server.Residue.OnSequenceUsed(8, hasCurrentValues: true);
        Assert.DoesNotContain(server.Residue.SequenceOwnerId, (long[])[7, 8]);
        server.Residue.OnSequenceUsed(7, hasCurrentValues: true);
        Assert.DoesNotContain(server.Residue.SequenceOwnerId, (long[])[7, 8]);
    }

    private static ServerConnection AcquireServer(World world)
    {
        world.Login();
        var pool = world.Pools.All.Single();
        var reactor = world.Network.Reactors[0];
        ServerConnection? server = null;
        MemoryTransport.RunInContext(reactor, () => server = pool.Rent(new Waiter(new Signal(reactor))));
        return server!;
    }
}
