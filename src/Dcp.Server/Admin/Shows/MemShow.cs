namespace Dcp.Server.Admin.Shows;

/// <summary>
/// dcp's use of memory in PgBouncer's columns: the size of one object, the number of used and free ones, and the total
/// size. Unknown values are NULL, and numbers above the range of int4 are cut off.
/// </summary>
internal sealed class MemShow()
    : Show(
        "MEM",
        "name = item type",
        "size:int4 = bytes per item; NULL if unknown",
        "used:int4 = items in use",
        "free:int4 = items available for reuse",
        "memtotal:int4 = total bytes"
    )
{
    internal override async ValueTask<IEnumerable<string?[]>> GetRowsAsync(ConsoleContext context)
    {
        var host = context.Host;
        long rentedBlockCount = 0;
        foreach (var reactor in host.Reactors)
            rentedBlockCount += await ReactorCall.RunAsync(reactor, () => reactor.BlockPool.RentedCount);
        var heapBytes = GC.GetTotalMemory(forceFullCollection: false);
        var committedBytes = GC.GetGCMemoryInfo().TotalCommittedBytes;
        var workingSet = Environment.WorkingSet;
        return
        [
            ["client_cache", null, Cell.Format(host.ClientCount), "0", null],
            ["server_cache", null, Cell.Format(host.Pools.All.Sum(pool => pool.Snapshot().Servers.Count)), "0", null],
            ["iobuf_cache", null, Cell.Format(rentedBlockCount), null, null],
            [
                "managed_heap",
                "1",
                Cell.Int4(heapBytes),
                Cell.Int4(Math.Max(0, committedBytes - heapBytes)),
                Cell.Int4(Math.Max(heapBytes, committedBytes)),
            ],
            ["process", "1", Cell.Int4(workingSet), null, Cell.Int4(workingSet)],
        ];
    }
}
