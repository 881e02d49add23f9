using System.Buffers;
using Dcp.Wire;
using Dcp.Workload.Database;

namespace Dcp.Bench.Growth;

/// <summary>Kinds of messages that a client sends in one pipeline.</summary>
internal enum Pipeline
{
    /// <summary>Simple queries.</summary>
    Queries,

    /// <summary>One statement prepared under many names, in one batch.</summary>
    Parses,
}

/// <summary>One client sends a long pipeline while another sends queries one at a time.</summary>
internal sealed class PipelineCase(ScratchPostgres postgres, Pipeline kind, int size) : IGrowthCase
{
    private int _pipelines;

    private readonly string _what = kind == Pipeline.Queries ? "pipeline of queries" : "pipeline of Parse";

    public IReadOnlyList<string> Figures => [$"{_what}: CPU", $"{_what}: longest wait of another"];

    public int Size => size;

    /// <summary>
    /// Shorter pipelines are sent more often, so that the totals are similar and large enough for the kernel's CPU
    /// accounting.
    /// </summary>
    public async Task<double[]> MeasureAsync(int size, CancellationToken cancellation)
    {
        await using var pooler = await GrowthPooler.StartAsync(postgres, "app", cancellation);
        using var other = await pooler.ConnectAsync("app", cancellation);
        await other.QueryAsync("select 1", cancellation);
        await SendAsync(pooler, 1, cancellation);
        var times = Size * GrowthRunner.Factors[^1] / size;
        double cpu = 0;
        for (var i = 0; i < times; i++)
        {
            var before = pooler.CpuMs;
            await SendAsync(pooler, size, cancellation);
            cpu += pooler.CpuMs - before;
        }

        var wait = await GrowthPooler.LongestWaitAsync(
            other,
            () => Task.Run(() => SendAsync(pooler, size, cancellation), cancellation),
            cancellation
        );
        return [cpu / times, wait];
    }

    private async Task SendAsync(GrowthPooler pooler, int size, CancellationToken cancellation)
    {
        // Use a statement that no server connection has prepared, so that all responses wait for the first.
        var sql = $"select {++_pipelines}";
        ArrayBufferWriter<byte> output = new();
        for (var i = 0; i < size; i++)
        {
            if (kind == Pipeline.Queries)
                FrontendMessages.WriteQuery(output, sql);
            else
                FrontendMessages.WriteParse(output, $"name{i}", sql);
        }

        if (kind == Pipeline.Parses)
            FrontendMessages.WriteSync(output);
        await using var stream = await pooler.OpenAsync("app", cancellation);
        var reading = ReadAsync(stream, kind == Pipeline.Queries ? size : 1, cancellation);
        await stream.WriteAsync(output.WrittenMemory, cancellation);
        await reading;
    }

    /// <summary>Reads until the given number of ReadyForQuery messages has arrived.</summary>
    private static async Task ReadAsync(Stream stream, int ends, CancellationToken cancellation)
    {
        var buffer = new byte[64 * 1024];
        var kept = 0;
        MessageScanner scanner = new(int.MaxValue);
        while (ends > 0)
        {
            var read = await stream.ReadAsync(buffer.AsMemory(kept), cancellation);
            if (read == 0)
                throw new BenchException("dcp closed the connection during a pipeline");
            kept += read;
            var at = 0;
            while (scanner.TryWhole(buffer.AsSpan(at, kept - at), out var length))
            {
                if (scanner.Type == (byte)BackendCode.ErrorResponse)
                    throw new BenchException("a pipeline failed");
                if (scanner.Type == (byte)BackendCode.ReadyForQuery)
                    ends--;
                at += length;
            }

            buffer.AsSpan(at, kept - at).CopyTo(buffer);
            kept -= at;
        }
    }
}
