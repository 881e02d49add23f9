using System.Net;
using Dcp.Server.Config;
using Dcp.Server.Hosting;
using Dcp.Server.Session;
using Dcp.Server.Takeover;
using Dcp.Simulation;
using Dcp.Tests.Config;
using Row = System.Collections.Generic.Dictionary<string, string>;

namespace Dcp.Tests.Simulation.Random;

/// <summary>The entry of the database <c>app</c>, and lines of [pgbouncer].</summary>
internal sealed record ProcessSettings(string Entry, string GlobalLines);

/// <summary>
/// A pooler in a <see cref="World"/> that another can take over. The real code exports, encodes and imports each
/// connection, but without the channel's threads. There is no <see cref="OldProcess"/>, so an old process gets no
/// commands, and shares no limits. Each process has an address of its own.
/// </summary>
internal sealed class SimProcess
{
    private readonly World _world;
    private readonly TempFolder _folder;
    private readonly int _number;
    private ConnectionExporter? _exporter;

    private SimProcess(World world, TempFolder folder, ProcessSettings settings, int number)
    {
        (_world, _folder, _number) = (world, folder, number);
        var file = WriteFile(settings);
        var (config, problems) = ConfigLoader.Load(file);
        Assert.True(config is not null, string.Join('\n', problems));
        Pooler = new Pooler(config, world.Network, world.Log, file) { SharesSockets = number > 0 };
        Complete(Pooler.StartAsync);
    }

    internal Pooler Pooler { get; }

    internal bool HasExited => Pooler.ShutdownTask.IsCompleted;

    private IPEndPoint EndPoint => new(IPAddress.Parse($"10.0.1.{_number + 1}"), 6432);

    /// <summary>Starts the first process, to which the world's clients then connect.</summary>
    internal static SimProcess Start(World world, TempFolder folder, ProcessSettings settings)
    {
        world.Network.Descriptors = new();
        SimProcess process = new(world, folder, settings, number: 0);
        world.PoolerEndPoint = process.EndPoint;
        return process;
    }

    internal void Reload(ProcessSettings settings)
    {
        WriteFile(settings);
        Assert.Equal("", string.Join('\n', Pooler.Reload() ?? []));
        _world.Run();
    }

    /// <summary>Starts the next process, as <c>dcp serve -R</c> does. This one exits after its last client.</summary>
    internal SimProcess Restart(ProcessSettings settings)
    {
        Takeover takeover = new(this, new InheritedState(Show("DATABASES"), Show("TARGETS")));
        SimProcess next = new(_world, _folder, settings, _number + 1);
        using var pidFile = PidFile.Write("");
        Complete(() => next.Pooler.TakeOverAsync(takeover, pidFile));
        next.Pooler.SharesSockets = false;
        Assert.True(next.Pooler.AcceptingTask.IsCompleted);
        _world.PoolerEndPoint = next.EndPoint;
        return next;
    }

    /// <summary>Closes what the kernel would close after the exit. Timers stay, but find no work.</summary>
    internal void CloseRemaining()
    {
        _exporter?.Abort();
        Pooler.Host.Pools.PauseAll();
        foreach (var database in Pooler.Host.Registry.Databases)
            database.Targets?.Stop();
        foreach (var pool in Pooler.Host.Pools.All)
            pool.CloseAll("the process has exited");
        _world.Run();
    }

    private void Complete(Func<Task> start)
    {
        var task = Task.CompletedTask;
        MemoryTransport.RunInContext(_world.Network.Reactors[0], () => task = start());
        _world.Run();
        Assert.True(task.IsCompletedSuccessfully, task.Exception?.ToString());
    }

    private List<Row> Show(string subject)
    {
        var response = _world.Administer($"SHOW {subject}");
        return [.. response.Rows.Chunk(response.Columns.Count).Select(row => response.Columns.Zip(row).ToDictionary())];
    }

    private string WriteFile(ProcessSettings settings) =>
        _folder.Write(
            $"dcp{_number}.ini",
            $"""
            [databases]
            app = {settings.Entry}
            [pgbouncer]
            listen_addr = {EndPoint.Address}
            unix_socket_dir =
            auth_file = {_folder.Write("users", $"\"alice\" \"{World.Password}\"\n\"carol\" \"{World.Password}\"")}
            auth_user = alice
            auth_query = secret $1
            admin_users = alice
            {settings.GlobalLines}
            """
        );

    private sealed class Takeover(SimProcess old, InheritedState state) : ITakeoverReceiver
    {
        private readonly Queue<int> _descriptors = [];

        public int? OldProcessId => null;

        public InheritedState State => state;

        public OldProcess? OldProcess => null;

        public List<(string Name, int Descriptor)> Listeners { get; } = [];

        public HashSet<string> ActivatedSocketNames { get; } = [];

        public void Begin(SessionHost host, Action startAccepting, Action onOldProcessExited)
        {
            ConnectionImporter importer = new(
                host,
                state.FindMoved(host.Registry.Config),
                _ => false,
                _descriptors.Dequeue
            );
            var channel = old._world.Network.TestReactor;
            var exporter = old._exporter = new(old.Pooler.Host, message => channel.Post(() => Deliver(message)));
            exporter.Begin(supportsTls: true);
            _ = host.Log.WatchAsync(old.Pooler.StopAcceptingAsync(exporter.OnStoppedAccepting), "takeover");

            void Deliver(OutgoingMessage message)
            {
                TransferWriter body = new();
                message.WriteBody(body);
                Array.ForEach(message.Descriptors, _descriptors.Enqueue);
                if (message.Kind == TransferKind.StoppedAccepting)
                    startAccepting();
                else
                    importer.Receive(new TransferMessage(message.Kind, body.Written.ToArray()));
                old._exporter!.OnSent(message);
            }
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
