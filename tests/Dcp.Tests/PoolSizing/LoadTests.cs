using System.Text;
using Dcp.Server.PoolSizing;

namespace Dcp.Tests.PoolSizing;

public sealed class LoadTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(100_000)]
    public void The_stats_are_found_wherever_the_page_is_cut(int chunkSize)
    {
        var page = Encoding.UTF8.GetBytes(BuildVarsPage("v25.2.1", 3.5, 250_000, 2e9, 1000));
        StatusVarsReader reader = new();
        for (var position = 0; position < page.Length; position += chunkSize)
            reader.Feed(page.AsSpan(position, Math.Min(chunkSize, page.Length - position)));

        Assert.Equal(
            (3.5, 250_000, 2e9, 1000, "v25.2.1"),
            (reader.RunnablePerCpu, reader.ExhaustedDuration, reader.WaitNanoseconds, reader.WaitCount, reader.Version)
        );
    }

    [Fact]
    public void Lines_without_a_metric_are_skipped()
    {
        StatusVarsReader reader = new();
        reader.Feed(
            Encoding.UTF8.GetBytes(
                $"\n \n{{}} 5\nsys_runnable_goroutines_per_cpu\nsys_runnable_goroutines_per_cpu{{node_id=\"1\"}} NaN\n{new string('x', 100_000)}\nsys_runnable_goroutines_per_cpu 2\n"
            )
        );
        Assert.Equal((2.0, null, null), (reader.RunnablePerCpu, reader.ExhaustedDuration, reader.Version));
    }

    /// <summary>
    /// The counter of exhausted slots is in microseconds up to version 25, and in nanoseconds from 26.1 on.
    /// </summary>
    [Theory]
    [InlineData("v25.4.0", 1e6)]
    [InlineData("v26.1.0", 1e9)]
    [InlineData("v26.2.0-alpha.1", 1e9)]
    public void The_exhausted_duration_s_unit_depends_on_the_version(string version, double unitsPerSecond)
    {
        CockroachLoad load = new();
        Assert.Equal(0.25, load.Compute(ParsePage(BuildVarsPage(version, 8, 0, 0, 0)), 0).Pressure, 6);

        // Exhausted for 1 s of 5, and 100 waits of 3 ms each.
        var signal = load.Compute(ParsePage(BuildVarsPage(version, 8, unitsPerSecond, 3e6 * 100, 100)), 5);
        Assert.Equal(0.4, signal.Pressure, 6);
        Assert.Equal("8.0 runnable/cpu, slots exhausted 20%, admission wait 3.0ms", signal.Text);

        // No request waited; then the node was restarted, and its counters were reset.
        Assert.Equal(
            "64.0 runnable/cpu, slots exhausted 0%, admission wait 0.0ms",
            load.Compute(ParsePage(BuildVarsPage(version, 64, unitsPerSecond, 3e8, 100)), 5).Text
        );
        signal = load.Compute(ParsePage(BuildVarsPage(version, 64, 0, 0, 0)), 5);
        Assert.Equal((2.0, "64.0 runnable/cpu"), (signal.Pressure, signal.Text));
    }

    [Fact]
    public void A_metric_in_an_unknown_unit_is_skipped()
    {
        CockroachLoad load = new();
        load.Compute(ParsePage(BuildVarsPage("unknown", 1, 0, 0, 0)), 0);
        Assert.Equal(
            "1.0 runnable/cpu, admission wait 0.0ms",
            load.Compute(ParsePage(BuildVarsPage("unknown", 1, 9e9, 0, 0)), 5).Text
        );
    }

    [Fact]
    public void PostgreSQL_pressure_reflects_running_sessions_per_core_and_lock_waits()
    {
        PostgresLoad load = new(coreCount: 2);
        Assert.Equal(0.5, load.Parse("4 0 6")!.Pressure, 6);
        Assert.Equal("12 running, 0 waiting for locks, 20 active, 2 cores", load.Parse("12 0 20")!.Text);
        Assert.Equal(1.5, load.Parse("16 0 20")!.Pressure, 6);
        PostgresLoad lockOnlyLoad = new(coreCount: 0);
        Assert.Equal(0.7, lockOnlyLoad.Parse("40 10 20")!.Pressure, 6);
        Assert.InRange(lockOnlyLoad.Parse("0 20 20")!.Pressure, 0.9, 0.99);
        Assert.Null(load.Parse(""));
        Assert.Null(load.Parse("1 2 x"));
    }

    private static StatusVarsReader ParsePage(string page)
    {
        StatusVarsReader reader = new();
        reader.Feed(Encoding.UTF8.GetBytes(page));
        return reader;
    }

    private static string BuildVarsPage(
        string version,
        double runnablePerCpu,
        double exhaustedDuration,
        double waitNanoseconds,
        double waitCount
    ) =>
        FormattableString.Invariant(
            $$"""
            HTTP/1.0 200 OK
            Content-Type: text/plain

            # TYPE build_timestamp gauge
            build_timestamp{tag="{{version}}",go_version="go1.23"} 1.69e+09
            sys_runnable_goroutines_per_cpu{node_id="1"} {{runnablePerCpu}}
            sys_runnable_goroutines_per_cpu_other{node_id="1"} 77
            admission_granter_slots_exhausted_duration_kv{node_id="1"} {{exhaustedDuration}}
            admission_wait_durations_kv_bucket{node_id="1",le="+Inf"} 99
            admission_wait_durations_kv_sum{node_id="1"} {{waitNanoseconds}}
            admission_wait_durations_kv_count{node_id="1"} {{waitCount}}

            """
        );
}
