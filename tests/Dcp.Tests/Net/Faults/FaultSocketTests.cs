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

    private static Transport CreateTransport(string kind) =>
        kind == "sockets"
            ? TransportFactory.Create(new TransportSettings { Kind = TransportKind.Sockets, ReactorCount = 1 })
            : TransportKinds.UringOrSkip(1, TimeProvider.System);

    /// <summary>
    /// Sends bytes to an echo server with a fault plan, and returns what came back and how the connection ended.
    /// </summary>
    private static async Task<(byte[] Received, SocketError Error, bool InputEnded)> EchoOnceAsync(
        string kind,
        FaultPlan plan,
        int size
    )
    {
        await using FaultTransport transport = new(CreateTransport(kind), info =>
            info.IsAccepted ? plan : FaultPlan.None
        );
        var listener = transport.Listen(AnyPort, ListenSettings.Default, Echo);
        var reactor = transport.Reactors[0];
        TaskCompletionSource<(byte[], SocketError, bool)> done = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        async Task RunAsync()
        {
            var connectResult = await reactor.ConnectAsync(listener.LocalEndPoint, SocketSettings.Default, TestTimeout);
            if (connectResult.Connection is not { } connection)
            {
                // The connection was closed before this end learned that it was established.
                done.SetResult(([], connectResult.Error, false));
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
    public async Task Small_reads_and_delays_lose_no_bytes(string kind)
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
    public async Task A_cut_after_some_output_is_a_reset_and_no_further_byte_arrives(string kind)
    {
        var (received, error, _) = await EchoOnceAsync(kind, new FaultPlan { CutAfterOutputBytes = 300 }, 1000);
        Assert.InRange(received.Length, 0, 300);
        Assert.Equal(SocketError.ConnectionReset, error);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_cut_by_age_is_a_reset(string kind)
    {
        var (_, error, _) = await EchoOnceAsync(
            kind,
            new FaultPlan { CutAtAge = TimeSpan.FromMilliseconds(20), StallOutputAfterBytes = 0 },
            1000
        );
        Assert.Equal(SocketError.ConnectionReset, error);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Output_that_ends_early_is_EOF_and_not_an_error(string kind)
    {
        var (received, error, inputEnded) = await EchoOnceAsync(
            kind,
            new FaultPlan { EndOutputAfterBytes = 300 },
            1000
        );
        Assert.Equal(300, received.Length);
        Assert.Equal(SocketError.Success, error);
        Assert.True(inputEnded);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task All_bytes_arrive_after_a_temporary_stall(string kind)
    {
        FaultPlan plan = new() { StallOutputAfterBytes = 100, StallFor = TimeSpan.FromMilliseconds(30) };
        var (received, _, _) = await EchoOnceAsync(kind, plan, 400_000);
        Assert.Equal(400_000, received.Length);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_failing_connect_fails_as_planned(string kind)
    {
        await using FaultTransport transport = new(CreateTransport(kind), _ => new FaultPlan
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
