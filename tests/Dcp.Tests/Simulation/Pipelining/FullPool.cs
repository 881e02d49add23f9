using Dcp.Server.Telemetry;

namespace Dcp.Tests.Simulation.Pipelining;

/// <summary>
/// Lines reads up behind transactions that hold all servers, so that the next free server gets them in one packet.
/// </summary>
internal sealed class FullPool(World world, int size)
{
    private readonly Queue<SimClient> _holders = [];

    internal Reader[] Readers { get; private set; } = [];

    internal static (long Served, long Wasted) CountFollowers(World world)
    {
        var totals = Counters.Sum(world.Pools.All.SelectMany(pool => pool.CountersByReactor));
        return (totals.FollowersServed, totals.FollowersWasted);
    }

    internal FullPool LineUp(Protocol protocol, params string[] texts) =>
        LineUp([.. texts.Select(_ => new Reader(world.Login(), protocol))], texts);

    internal FullPool LineUp(Reader[] readers, params string[] texts)
    {
        Readers = readers;
        for (var i = 1; i < size; i++)
            Hold();
        foreach (var (reader, sql) in readers.Zip(texts))
            reader.Prepare(sql);

        // The server that has the prepared statements is released first.
        SimClient[] others = [.. _holders];
        _holders.Clear();
        Hold();
        Array.ForEach(others, _holders.Enqueue);
        foreach (var (reader, sql) in readers.Zip(texts))
        {
            reader.Send(sql);
            world.Run();
        }

        return this;
    }

    internal FullPool ReleaseOne()
    {
        var holder = _holders.Dequeue();
        holder.Execute("commit");
        holder.Terminate();
        world.Run();
        return this;
    }

    internal FullPool ReleaseAll()
    {
        while (_holders.Count > 0)
            ReleaseOne();
        return this;
    }

    /// <summary>Each reader's row or SQLSTATE; "-" while it waits.</summary>
    internal string[] TakeOutcomes() => [.. Readers.Select(reader => TakeOutcome(reader.Client))];

    internal static string TakeOutcome(SimClient client)
    {
        if (client.ResponseCount == 0)
            return client.IsClosed ? $"closed {client.FatalError?.SqlState}" : "-";

        var response = client.ReadResponse();
        Assert.DoesNotContain("SELECT 0", response.Tags);
        return response.SqlState ?? string.Join(',', response.Rows);
    }

    private void Hold()
    {
        var holder = world.Login();
        holder.Execute("begin");
        _holders.Enqueue(holder);
    }
}
