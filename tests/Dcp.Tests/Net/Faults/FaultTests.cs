using System.Net;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Simulation;
using Dcp.Tests.Net.Memory;

namespace Dcp.Tests.Net.Faults;

/// <summary>
/// Each fault on a connection in memory, where its effect can be checked to the byte and millisecond.
/// </summary>
public sealed class FaultTests : IAsyncDisposable
{
    private static readonly IPEndPoint ServerEndPoint = new(IPAddress.Loopback, 5432);

    private readonly MemoryTransport _memory = new();
    private readonly RecordingOwner _serverSide = new();
    private FaultPlan _plan = FaultPlan.None;

    public async ValueTask DisposeAsync()
    {
        Assert.Equal(0, _memory.Reactors.Sum(reactor => reactor.BlockPool.RentedCount));
        await _memory.DisposeAsync();
    }

    private MemoryPeer Connect(FaultPlan plan)
    {
        _plan = plan;
        FaultTransport transport = new(_memory, _ => _plan);
        transport.Listen(ServerEndPoint, ListenSettings.Default, _serverSide.Attach);
        return MemoryPeer.Connect(_memory, ServerEndPoint);
    }

    private void CloseAndAssertClean(params MemoryPeer[] peers)
    {
        foreach (var peer in peers)
            peer.Close();
        _serverSide.RunOnReactor(connection => connection.Close());
        _memory.Advance(Connection.LingerTimeout * 2);
        Sessions.AssertNothingLeft(_memory);
    }

    [Fact]
    public void No_faults_leave_the_connection_as_it_is()
    {
        var peer = Connect(FaultPlan.None);
        Assert.IsNotType<FaultConnection>(_serverSide.Connection);
        CloseAndAssertClean(peer);
    }

    [Fact]
    public void Input_arrives_after_its_delay_and_in_order()
    {
        var peer = Connect(new FaultPlan { InputDelay = TimeSpan.FromMilliseconds(10) });
        peer.Write("first ");
        _memory.Advance(TimeSpan.FromMilliseconds(4));
        peer.Write("second");
        peer.Shutdown();
        _memory.Advance(TimeSpan.FromMilliseconds(5));
        Assert.Equal("", _serverSide.Text);
        _memory.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal("first ", _serverSide.Text);
        _memory.Advance(TimeSpan.FromMilliseconds(3));
        Assert.Equal("first ", _serverSide.Text);
        Assert.False(_serverSide.Connection.InputEnded);
        _memory.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal("first second", _serverSide.Text);
        Assert.True(_serverSide.Connection.InputEnded);
        CloseAndAssertClean(peer);
    }

    [Fact]
    public void Output_is_sent_after_its_delay_and_a_close_waits_for_it()
    {
        var peer = Connect(new FaultPlan { OutputDelay = TimeSpan.FromMilliseconds(10) });
        _serverSide.Write("good "u8);
        _memory.Advance(TimeSpan.FromMilliseconds(4));
        _serverSide.Write("bye"u8);
        _serverSide.RunOnReactor(connection => connection.Close());
        _memory.Advance(TimeSpan.FromMilliseconds(5));
        Assert.Equal(0, peer.Available);
        _memory.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal("good "u8, peer.ReadAll());
        _memory.Advance(TimeSpan.FromMilliseconds(4));
        Assert.Equal("bye"u8, peer.ReadAll());
        Assert.True(peer.InputEnded);
        CloseAndAssertClean(peer);
    }

    [Fact]
    public void The_delay_queue_is_bounded()
    {
        var peer = Connect(new FaultPlan { OutputDelay = TimeSpan.FromSeconds(1) });
        _serverSide.Write(new byte[200_000]);
        _memory.Run();
        Assert.True(_serverSide.Connection.IsCongested);
        Assert.Equal(200_000, _serverSide.Connection.UnsentBytes);
        _memory.Advance(TimeSpan.FromSeconds(4));
        Assert.Equal(200_000, peer.Available);
        Assert.Equal(0, _serverSide.Connection.UnsentBytes);
        CloseAndAssertClean(peer);
    }

    [Fact]
    public void A_read_size_of_1_delivers_each_byte_separately()
    {
        var peer = Connect(new FaultPlan { ReadSize = 1 });
        peer.Write("seven..");
        _memory.Run();
        Assert.Equal("seven..", _serverSide.Text);
        Assert.Equal([1, 1, 1, 1, 1, 1, 1], _serverSide.PieceLengths);
        CloseAndAssertClean(peer);
    }

    [Fact]
    public void A_cut_by_input_resets_both_ends_after_exactly_so_many_bytes()
    {
        var peer = Connect(new FaultPlan { CutAfterInputBytes = 5 });
        peer.Write("12345678");
        _memory.Run();
        Assert.Equal("12345", _serverSide.Text);
        Assert.Equal(SocketError.ConnectionReset, _serverSide.Connection.Error);
        Assert.Equal(SocketError.ConnectionReset, peer.Error);
        CloseAndAssertClean(peer);
    }

    [Fact]
    public void A_cut_by_output_resets_both_ends_and_no_further_byte_arrives()
    {
        var peer = Connect(new FaultPlan { CutAfterOutputBytes = 5 });
        _serverSide.Write("12345678"u8);
        Assert.Equal("12345"u8, peer.ReadAll());
        Assert.Equal(SocketError.ConnectionReset, _serverSide.Connection.Error);
        Assert.Equal(SocketError.ConnectionReset, peer.Error);
        CloseAndAssertClean(peer);
    }

    [Fact]
    public void A_cut_by_age_needs_no_traffic()
    {
        var peer = Connect(new FaultPlan { CutAtAge = TimeSpan.FromMilliseconds(7) });
        _memory.Advance(TimeSpan.FromMilliseconds(6));
        Assert.True(_serverSide.Connection.IsAlive);
        _memory.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(SocketError.ConnectionReset, _serverSide.Connection.Error);
        Assert.Equal(SocketError.ConnectionReset, peer.Error);
        CloseAndAssertClean(peer);
    }

    [Fact]
    public void Input_that_ends_early_leaves_the_output_alone()
    {
        var peer = Connect(new FaultPlan { EndInputAfterBytes = 3 });
        peer.Write("abcdef");
        _memory.Run();
        Assert.Equal("abc", _serverSide.Text);
        Assert.True(_serverSide.Connection.InputEnded);
        _serverSide.Write("still here"u8);
        Assert.Equal("still here"u8, peer.ReadAll());
        CloseAndAssertClean(peer);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void Output_that_ends_early_leaves_the_input_alone(int byteCount)
    {
        var peer = Connect(new FaultPlan { EndOutputAfterBytes = byteCount });
        _serverSide.Write("abcdef"u8);
        Assert.Equal("abcdef"u8[..byteCount], peer.ReadAll());
        Assert.True(peer.InputEnded);
        peer.Write("go on");
        _memory.Run();
        Assert.Equal("go on", _serverSide.Text);
        CloseAndAssertClean(peer);
    }

    [Fact]
    public void A_stalled_reader_congests_the_writer_until_it_continues()
    {
        var peer = Connect(new FaultPlan { StallOutputAfterBytes = 1000, StallFor = TimeSpan.FromSeconds(2) });
        _serverSide.Write(new byte[100_000]);
        Assert.Equal(1000, peer.ReadAll().Length);
        Assert.True(_serverSide.Connection.IsCongested);
        _memory.Advance(TimeSpan.FromSeconds(1.9));
        Assert.Equal(0, peer.Available);
        _memory.Advance(TimeSpan.FromSeconds(0.1));
        Assert.Equal(99_000, peer.ReadAll().Length);
        Assert.False(_serverSide.Connection.IsCongested);
        CloseAndAssertClean(peer);
    }

    [Fact]
    public void Closing_with_a_stalled_reader_resets_after_the_linger_timeout()
    {
        var peer = Connect(new FaultPlan { StallOutputAfterBytes = 0 });
        _serverSide.Write("never"u8);
        _serverSide.RunOnReactor(connection => connection.Close());
        _memory.Advance(Connection.LingerTimeout);
        Assert.Equal(0, peer.Available);
        Assert.Equal(SocketError.ConnectionReset, peer.Error);
        CloseAndAssertClean(peer);
    }

    [Fact]
    public void A_decorated_connection_moves_with_its_delays()
    {
        MemoryTransport memory = new(new MemorySettings { ReactorCount = 2 });
        FaultTransport transport = new(memory, _ => new FaultPlan
        {
            InputDelay = TimeSpan.FromMilliseconds(10),
            ReadSize = 1,
        });
        transport.Listen(ServerEndPoint, ListenSettings.Default, _serverSide.Attach);
        var peer = MemoryPeer.Connect(memory, ServerEndPoint);
        peer.Write("on the way");
        memory.Run();
        var sourceReactor = _serverSide.Connection.Reactor;
        var target = memory.Reactors[1 - sourceReactor.Index];
        Reactor? arrivedOn = null;
        _serverSide.RunOnReactor(connection => connection.MoveTo(target, moved =>
            {
                arrivedOn = Reactor.Current;
                _serverSide.Attach(moved);
            }));
        memory.Run();
        Assert.Same(target, arrivedOn);
        Assert.Equal("", _serverSide.Text);
        memory.Advance(TimeSpan.FromMilliseconds(10));
        Assert.Equal("on the way", _serverSide.Text);
        Assert.Equal((0, 1), (sourceReactor.ConnectionCount, target.ConnectionCount));
        peer.Close();
        _serverSide.RunOnReactor(connection => connection.Close());
        memory.Run();
        Sessions.AssertNothingLeft(memory);
    }
}
