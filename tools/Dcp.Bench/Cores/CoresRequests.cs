using static Dcp.Bench.Cores.CoresDatabase;

namespace Dcp.Bench.Cores;

/// <summary>The messages of a client in one of pgbench's protocol modes, or with a long query or result.</summary>
/// <param name="First">The first request after the login.</param>
/// <param name="Next">Every later request.</param>
internal sealed record CoresRequests(byte[] First, byte[] Next)
{
    /// <summary>An indexed read as an ORM would write it.</summary>
    internal const string Statement =
        "SELECT a.aid, a.bid, a.abalance, a.filler FROM pgbench_accounts AS a WHERE a.aid = $1 ORDER BY a.aid LIMIT 1";

    internal static readonly string[] Modes = ["simple", "extended", "prepared", "traced", "rows"];

    /// <summary>The query of pgbench -S.</summary>
    internal static readonly byte[] Query = Message('Q', "SELECT abalance FROM pgbench_accounts WHERE aid = 424242;\0");

    /// <summary>An ORM's query of 4 kB, after a tracing library's comment.</summary>
    internal static readonly byte[] TracedQuery = Message(
        'Q',
        "/*traceparent='00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'*/ SELECT "
            + string.Join(", ", Enumerable.Range(0, 100).Select(n => $"\"shop_order\".\"created_at\" AS \"t0_r{n}\""))
            + " FROM \"shop_order\" WHERE \"shop_order\".\"id\" = 7\0"
    );

    internal static readonly byte[] RowsQuery = Message('Q', "SELECT abalance FROM pgbench_accounts LIMIT 4000\0");

    private static readonly byte[] s_executeAndSync = [.. Message('E', "\0\0\0\0\0"), .. Message('S', "")];

    internal static CoresRequests ForMode(string mode)
    {
        byte[] unnamedRequest = [.. CreateParse(""), .. CreateBind(""), .. Message('D', "P\0"), .. s_executeAndSync];
        byte[] namedRequest = [.. CreateBind("account"), .. s_executeAndSync];
        return mode switch
        {
            "simple" => new(Query, Query),
            "extended" => new(unnamedRequest, unnamedRequest),
            "prepared" => new([.. CreateParse("account"), .. namedRequest], namedRequest),
            "traced" => new(TracedQuery, TracedQuery),
            "rows" => new(RowsQuery, RowsQuery),
            _ => throw new ArgumentOutOfRangeException(nameof(mode)),
        };
    }

    private static byte[] CreateParse(string name) => Message('P', $"{name}\0{Statement}\0\0\0");

    /// <summary>One parameter, and everything in text format.</summary>
    private static byte[] CreateBind(string name) => Message('B', $"\0{name}\0\0\0\0\u0001\0\0\0\u0006424242\0\0");
}
