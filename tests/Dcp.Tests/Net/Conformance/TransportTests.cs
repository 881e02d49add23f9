using System.Net;
using System.Net.Sockets;
using Dcp.Net;

namespace Dcp.Tests.Net.Conformance;

/// <summary>
/// Requirements for every transport. Each transport has a class that derives from this one. Each test starts its own
/// transport, and checks at the end that nothing is left open.
/// </summary>
public abstract partial class TransportTests : IAsyncLifetime
{
    private readonly List<Listener> _listeners = [];
    private Transport? _transport;

    protected Transport Transport => _transport!;

    protected OffsetTime Clock { get; } = new();

    /// <summary>The last reactor; it differs from the first if there are several.</summary>
    protected Reactor LastReactor => Transport.Reactors[^1];

    protected Reactor FirstReactor => Transport.Reactors[0];

    protected static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    protected abstract Transport CreateTransport();

    /// <summary>Returns a new address to listen on.</summary>
    protected abstract EndPoint NewEndPoint();

    public ValueTask InitializeAsync()
    {
        _transport = CreateTransport();
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (_transport is null)
            return;
        foreach (var listener in _listeners)
            await listener.UnbindAsync();
        await AssertNothingIsLeftAsync();
        await Transport.DisposeAsync();
    }

    protected Listener Listen(Action<Connection> onAccepted, ListenSettings? settings = null)
    {
        var listener = Transport.Listen(NewEndPoint(), settings ?? ListenSettings.Default, onAccepted);
        _listeners.Add(listener);
        return listener;
    }

    /// <summary>A listener whose accepted connections wait to be taken, one by one.</summary>
    protected (Listener Listener, AcceptQueue Accepted) ListenWithQueue(ListenSettings? settings = null)
    {
        AcceptQueue acceptQueue = new();
        return (Listen(acceptQueue.Add, settings), acceptQueue);
    }

    /// <summary>Runs an async method on a reactor. The task ends when it does.</summary>
    protected static Task<T> RunOn<T>(Reactor reactor, Func<Task<T>> method)
    {
        TaskCompletionSource<T> result = new(TaskCreationOptions.RunContinuationsAsynchronously);
        reactor.Post(() => _ = RunAsync());
        return result.Task.WaitAsync(TimeSpan.FromMinutes(2), Cancellation);

        async Task RunAsync()
        {
            try
            {
                result.SetResult(await method());
            }
            catch (Exception e)
            {
                result.SetException(e);
            }
        }
    }

    protected static Task RunOn(Reactor reactor, Func<Task> method) => RunOn(reactor, async () =>
        {
            await method();
            return true;
        });

    protected static Task<T> RunOn<T>(Reactor reactor, Func<T> function) =>
        RunOn(reactor, () => Task.FromResult(function()));

    protected static Task RunOn(Reactor reactor, Action action) => RunOn(reactor, () =>
        {
            action();
            return Task.CompletedTask;
        });

    /// <summary>Connects from the calling reactor and expects success.</summary>
    protected static async Task<Connection> ConnectAsync(
        Reactor reactor,
        EndPoint endPoint,
        SocketSettings? settings = null
    )
    {
        var result = await reactor.ConnectAsync(endPoint, settings ?? SocketSettings.Default, TimeSpan.FromMinutes(1));
        Assert.Equal(SocketError.Success, result.Error);
        return result.Connection!;
    }

    /// <summary>A connection of the first reactor and the accepted one at its other end.</summary>
    protected Task<(Connection Near, Connection Far)> ConnectPairAsync(ListenSettings? settings = null) =>
        ConnectPairOnAsync(FirstReactor, settings);

    /// <summary>Waits until the reactors say that all connections are gone and no buffer block is rented.</summary>
    private async Task AssertNothingIsLeftAsync()
    {
        var (connections, rented) = (0, 0);
        for (var attempt = 0; attempt < 6000; attempt++)
        {
            connections = rented = 0;
            foreach (var reactor in Transport.Reactors)
            {
                connections += await RunOn(reactor, () => reactor.ConnectionCount);
                rented += await RunOn(reactor, () => reactor.BlockPool.RentedCount);
            }

            if (connections == 0 && rented == 0)
                return;
            await Task.Delay(10, CancellationToken.None);
        }

        Assert.Fail($"left behind: {connections} connections, {rented} blocks");
    }
}
