using System.Net;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Tests.Net.Conformance;
using static Dcp.Tests.Net.Conformance.ConnectionScripts;

namespace Dcp.Tests.Net.Faults;

/// <summary>Faults on the kernel's sockets do what they do in memory.</summary>
public sealed class FaultSocketTests
{
    private static readonly IPEndPoint AnyPort = new(IPAddress.Loopback, 0);
    private static readonly TimeSpan TestTimeout = TimeSpan.FromMinutes(1);

    public static TheoryData<string> Kinds => ["io_uring", "sockets"];

    private static Transport Create(string kind) =>
        kind == "sockets"
            ? TransportFactory.Create(new TransportSettings { Kind = TransportKind.Sockets, ReactorCount = 1 })
            : TransportKinds.UringOrSkip(1, TimeProvider.System);

    /// <summary>Sends to an echo that has a plan, and says what came back and how it ended.</summary>
    private static async Task<(byte[] Received, SocketError Error, bool Ended)> EchoOnceAsync(
        string kind,
        FaultPlan plan,
        int size
    )
    {
        await using FaultTransport transport = new(Create(kind), subject => subject.IsAccepted ? plan : FaultPlan.None);
        var listener = transport.Listen(AnyPort, ListenSettings.Default, Echo);
        var reactor = transport.Reactors[0];
        TaskCompletionSource<(byte[], SocketError, bool)> done = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        async Task RunAsync()
        {
            var opened = await reactor.ConnectAsync(listener.LocalEndPoint, SocketSettings.Default, TestTimeout);
            if (opened.Connection is not { } connection)
            {
                // The connection was closed before this end learned that it was established.
                done.SetResult(([], opened.Error, false));
                return;
            }

            var activity = AttachSignal(connection);
            connection.Write(new byte[size]);
            connection.Flush();
            var received = await ReceiveAsync(connection, activity, size);
            done.SetResult((received, connection.Error, connection.InputEnded));
            connection.Close();
        }

        reactor.Post(() => _ = RunAsync());
        var result = await done.Task.WaitAsync(TestTimeout, TestContext.Current.CancellationToken);
        await listener.UnbindAsync();
        return result;
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Small_reads_and_delays_only_take_time(string kind)
    {
        FaultPlan plan = new()
        {
            ReadSize = 1,
            InputDelay = TimeSpan.FromMilliseconds(5),
            OutputDelay = TimeSpan.FromMilliseconds(5),
        };
        var (received, error, _) = await EchoOnceAsync(kind, plan, 5000);
        Assert.Equal(5000, received.Length);
        Assert.Equal(SocketError.Success, error);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_cut_by_output_is_a_reset_and_no_further_byte_arrives(string kind)
    {
        var (received, error, _) = await EchoOnceAsync(kind, new FaultPlan { CutAfterOutput = 300 }, 1000);
        Assert.InRange(received.Length, 0, 300);
        Assert.Equal(SocketError.ConnectionReset, error);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_cut_by_age_is_a_reset(string kind)
    {
        var (_, error, _) = await EchoOnceAsync(
            kind,
            new FaultPlan { CutAtAge = TimeSpan.FromMilliseconds(20), StallOutputAfter = 0 },
            1000
        );
        Assert.Equal(SocketError.ConnectionReset, error);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Output_that_ends_early_is_an_end(string kind)
    {
        var (received, error, ended) = await EchoOnceAsync(kind, new FaultPlan { EndOutputAfter = 300 }, 1000);
        Assert.Equal(300, received.Length);
        Assert.Equal(SocketError.Success, error);
        Assert.True(ended);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_stall_passes(string kind)
    {
        FaultPlan plan = new() { StallOutputAfter = 100, StallFor = TimeSpan.FromMilliseconds(30) };
        var (received, _, _) = await EchoOnceAsync(kind, plan, 400_000);
        Assert.Equal(400_000, received.Length);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_failing_connect_fails_as_planned(string kind)
    {
        await using FaultTransport transport = new(Create(kind), _ => new FaultPlan
        {
            ConnectError = SocketError.HostUnreachable,
        });
        var reactor = transport.Reactors[0];
        TaskCompletionSource<ConnectResult> done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        async Task RunAsync() =>
            done.SetResult(await reactor.ConnectAsync(AnyPort, SocketSettings.Default, TestTimeout));
        reactor.Post(() => _ = RunAsync());
        Assert.Equal(
            SocketError.HostUnreachable,
            (await done.Task.WaitAsync(TestTimeout, TestContext.Current.CancellationToken)).Error
        );
    }
}
