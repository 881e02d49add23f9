using System.Buffers;
using System.Security.Cryptography;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Simulation;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>Answers that dcp reads from a server for its own use, and remembers.</summary>
public sealed class ServerAnswerTests
{
    [Fact]
    public async Task An_answer_with_more_behind_it_is_not_held()
    {
        await using var world = World.Start();
        var server = TakeServer(world);
        Assert.Equal((true, TransactionStatus.Idle), (Read(Answer).IsWhole, Read(Answer).Status));
        Assert.False(
            Read(output =>
            {
                Answer(output);
                BackendMessages.WriteNoticeResponse(output, ErrorFields.Create("NOTICE", "00000", "more"));
            }).IsWhole
        );

        static void Answer(IBufferWriter<byte> output)
        {
            BackendMessages.WriteCommandComplete(output, "UPDATE 1");
            BackendMessages.WriteReadyForQuery(output, TransactionStatus.Idle);
        }

        HeldAnswer Read(Action<IBufferWriter<byte>> write)
        {
            using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            HeldAnswer answer = default;
            MemoryTransport.Within(server.Reactor, () =>
            {
                var connection = server.Connection!;
                connection.PutBack(Written.Bytes(write));
                answer = HeldAnswer.Read(server, isQuery: true, hash);
                Assert.False(answer.IsPartial);
                connection.Consume(connection.Input.Length);
            });
            return answer;
        }
    }

    /// <summary>
    /// The client has sent two requests, and notifications arrive before the answer to the second one.
    /// </summary>
    [Fact]
    public async Task Messages_after_a_dropped_answer_belong_to_the_next_one()
    {
        await using var world = World.Start();
        var server = TakeServer(world);
        MemoryTransport.Within(server.Reactor, () =>
        {
            server.Notified = _ => Assert.Fail("the notification belongs to the next answer");
            server.Replies.Sent(Request.Query);
            server.Replies.Sent(Request.Query);
            var connection = server.Connection!;
            connection.PutBack(
                Written.Bytes(output =>
                {
                    BackendMessages.WriteCommandComplete(output, "UPDATE 1");
                    BackendMessages.WriteReadyForQuery(output, TransactionStatus.Idle);
                    ServerMessages.WriteNotificationResponse(output, 1, "channel", "payload");
                })
            );
            var dropped = ServerQuery.DropAnswerAsync(server, TimeSpan.FromSeconds(10));

            Assert.True(dropped.IsCompletedSuccessfully);
            Assert.Equal((byte)BackendCode.NotificationResponse, connection.Input[0]);
            Assert.True(server.Replies.IsBusy);
        });
    }

    /// <summary>Otherwise a client whose server has answered such a query would wait forever.</summary>
    [Fact]
    public async Task A_query_of_dcps_own_leaves_the_server_with_its_owner()
    {
        await using var world = World.Start();
        var server = TakeServer(world);
        Signal owner = new(server.Reactor);
        Task<ServerAnswer>? asked = null;
        MemoryTransport.Within(server.Reactor, () =>
        {
            server.Owner = owner;
            asked = ServerQuery.AskAsync(server, "echo here");
            Assert.NotSame(owner, server.Connection!.Owner);
        });
        world.Run();

        Assert.Equal("here", (await asked!).Value);
        Assert.Same(owner, server.Connection!.Owner);
    }

    /// <summary>dcp sets values in UTF8, so it could not restore one that it read in another encoding.</summary>
    [Theory]
    [InlineData("LATIN1", "grün", true)]
    [InlineData("LATIN1", "green", false)]
    [InlineData("UTF8", "grün", false)]
    public async Task A_setting_that_could_not_be_given_again_keeps_its_client_on_its_server(
        string encoding,
        string value,
        bool isKept
    )
    {
        await using var world = World.Start();
        var client = world.Login("alice", "app", ("client_encoding", encoding));
        Assert.Null(client.Ask($"set app.colour to '{value}'").Error);
        var session = world.Pooler.Host.CancelKeys.Find(client.ProcessId, client.CancelKey.Span)!;

        Assert.Equal(isKept, session.KeepsServer);
    }

    /// <summary>currval and lastval of the next client must not tell the numbers of the one before.</summary>
    [Fact]
    public async Task The_sequences_of_a_server_are_no_clients_own_once_two_have_used_it()
    {
        await using var world = World.Start();
        var server = TakeServer(world);
        server.SequencesOf = 0;
        server.Link(7, 0);
        server.Link(7, 0);
        Assert.Equal(7, server.SequencesOf);
        server.Link(8, 0);
        Assert.DoesNotContain(server.SequencesOf, (long[])[7, 8]);
        server.Link(7, 0);
        Assert.DoesNotContain(server.SequencesOf, (long[])[7, 8]);
    }

    private static ServerConnection TakeServer(World world)
    {
        world.Login();
        var pool = world.Pools.All.Single();
        var reactor = world.Network.Reactors[0];
        ServerConnection? server = null;
        MemoryTransport.Within(reactor, () => server = pool.Rent(new Waiter(new Signal(reactor))));
        return server!;
    }
}
