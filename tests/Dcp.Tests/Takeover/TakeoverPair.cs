using System.Net;
using System.Net.Sockets;
using Dcp.Client;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Hosting;
using Dcp.Server.Takeover;
using Dcp.Simulation;
using Dcp.SystemTests.Support;
using Dcp.Tests.Config;
using Dcp.Tests.Sampling;
using Dcp.Tests.Simulation;
using Dcp.Tests.Simulation.Scripted;

namespace Dcp.Tests.Takeover;

/// <summary>
/// An old and a new pooler in the test's process, in front of a scripted database. They use real sockets, because a
/// takeover passes descriptors. Their clocks stand still, so no timeout does a step's work, and no regular
/// task takes a server.
/// </summary>
internal sealed class TakeoverPair : IAsyncDisposable
{
    private readonly TempFolder _folder = new();
    private readonly MemoryTransport _unusedNetwork = new();
    private readonly Transport _databaseTransport = CreateTransport();
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(1));
    private readonly List<SimpleQueryClient> _clients = [];
    private readonly DcpConfig _config;
    private ITakeoverReceiver? _receiver;
    private Pooler? _new;

    private TakeoverPair(string settings)
    {
        IPEndPoint databaseEndPoint = new(IPAddress.Loopback, Ports.Reserve());
        Database = new ScriptedDatabase(_unusedNetwork, databaseEndPoint) { ChecksTransactionOwners = false };
        _databaseTransport.Listen(databaseEndPoint, ListenSettings.Default, connection =>
            _ = new ScriptedBackend(Database, connection).RunAsync()
        );
        var file = _folder.Write(
            "dcp.ini",
            $"""
            [databases]
            app = host=127.0.0.1 port={databaseEndPoint.Port}
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = {Ports.Reserve()}
            unix_socket_dir = {_folder.Path}
            auth_type = trust
            auth_file = {_folder.Write("users.txt", "\"alice\" \"\"\n\"boss\" \"\"\n")}
            admin_users = boss
            pool_mode = transaction
            {settings}
            """
        );
        _config = ConfigLoader.Load(file).Config!;
        Old = new Pooler(_config, CreateTransport(), Log);
    }

    /// <summary>It has a thread of its own, so change it only before the first client connects.</summary>
    internal ScriptedDatabase Database { get; }

    internal Pooler Old { get; }

    internal Pooler New => _new!;

    /// <summary>The log of both poolers.</summary>
    internal LogLines Log { get; } = new();

    private UnixDomainSocketEndPoint UnixEndPoint => new(Target.GetSocketPath(_folder.Path, _config.Pooler.ListenPort));

    internal static async Task<TakeoverPair> StartAsync(string settings = "")
    {
        TakeoverPair pair = new(settings);
        await pair.Old.StartAsync();
        return pair;
    }

    /// <summary>Starts the new pooler as <c>dcp serve -R</c> does, and waits until it accepts clients.</summary>
    internal async Task TakeOverAsync()
    {
        _receiver = (await TakeoverReceiver.RequestAsync(_config.Pooler))!;
        _receiver.Listeners.ForEach(listener => InheritedSockets.TakeOver(_receiver, listener));
        _new = new Pooler(_config, CreateTransport(), Log) { SharesSockets = true };
        await _new.StartAsync();
        using var pidFile = PidFile.Write("");
        await _new.TakeOverAsync(_receiver, pidFile);
        _new.SharesSockets = false;
        await _new.AcceptingTask.WaitAsync(_timeout.Token);
    }

    /// <summary>Logs in over the Unix socket, and returns a function that runs a query.</summary>
    internal async Task<Func<string, Task<SimpleQueryResult>>> ConnectAsync(
        string user = "alice",
        string database = "app"
    )
    {
        var client = await SimpleQueryClient.ConnectAsync(new(UnixEndPoint, user, database, null, ""), _timeout.Token);
        _clients.Add(client);
        return sql => client.QueryAsync(sql, _timeout.Token);
    }

    /// <summary>Runs console commands. Returns the last one's number of rows, and the number of sockets.</summary>
    internal async Task<(int RowCount, int SocketCount)> ReceiveSocketsAsync(string user, params string[] commands)
    {
        Socket socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Connect(UnixEndPoint);
        await using DescriptorStream stream = new(DescriptorChannel.FromSocket(socket));
        SimpleQuerySettings settings = new(UnixEndPoint, user, DcpConfig.ConsoleDatabase, null, "");
        using var console = await SimpleQueryClient.LogInAsync(stream, settings, _timeout.Token);
        var rowCount = 0;
        foreach (var command in commands)
            rowCount = (await console.QueryAsync(command, _timeout.Token)).Rows.Count;
        var descriptors = stream.TakeDescriptors();
        Array.ForEach(descriptors, DescriptorChannel.Close);
        return (rowCount, descriptors.Length);
    }

    internal async Task WaitUntilAsync(Func<bool> condition)
    {
        while (!condition())
            await Task.Delay(1, _timeout.Token);
    }

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        await Old.DisposeAsync();
        if (_new is not null)
        {
            // The thread that reads the link must end before the link is closed.
            while (Log.Count("takeover is complete") == 0)
                await Task.Delay(1);
            await _new.DisposeAsync();
        }

        if (_receiver is not null)
            await _receiver.DisposeAsync();
        await _databaseTransport.DisposeAsync();
        await _unusedNetwork.DisposeAsync();
        _timeout.Dispose();
        _folder.Dispose();
        Assert.Equal(0, Log.Count("internal error"));
    }

    private static Transport CreateTransport() =>
        TransportFactory.Create(
            new TransportSettings
            {
                Kind = TransportKind.Sockets,
                ReactorCount = 1,
                Clock = new ManualTime(),
            }
        );
}
