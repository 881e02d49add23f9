using System.Buffers;
using Dcp.Wire;
using Dcp.Workload.Database;

namespace Dcp.Bench.Growth;

/// <summary>Kinds of messages that a client sends in one pipeline.</summary>
internal enum PipelineKind
{
    /// <summary>Simple queries.</summary>
    Queries,

    /// <summary>One statement prepared under many names, in one batch.</summary>
    Parses,
}

/// <summary>One client sends a long pipeline while another sends queries one at a time.</summary>
internal sealed class PipelineCase(ScratchPostgres postgres, PipelineKind kind, int size) : IGrowthCase
{
    private int _pipelineCount;

    private readonly string _label = kind == PipelineKind.Queries ? "pipeline of queries" : "pipeline of Parse";

    public IReadOnlyList<string> MetricNames => [$"{_label}: CPU", $"{_label}: longest wait of another"];

    public int BaseSize => size;

    /// <summary>
    /// Shorter pipelines are sent more often, so that the totals are similar and large enough for the kernel's CPU
    /// accounting.
    /// </summary>
    public async Task<double[]> MeasureAsync(int size, CancellationToken cancellation)
    {
        await using var pooler = await GrowthPooler.StartAsync(postgres, "app", cancellation);
        using var otherClient = await pooler.ConnectAsync("app", cancellation);
        await otherClient.QueryAsync("select 1", cancellation);
        await RunPipelineAsync(pooler, 1, cancellation);
        var repeats = BaseSize * GrowthRunner.SizeFactors[^1] / size;
        double totalCpuMs = 0;
        for (var i = 0; i < repeats; i++)
        {
            var cpuBefore = pooler.CpuMs;
            await RunPipelineAsync(pooler, size, cancellation);
            totalCpuMs += pooler.CpuMs - cpuBefore;
        }

        var maxWaitMs = await GrowthPooler.MeasureMaxWaitAsync(
            otherClient,
            () => Task.Run(() => RunPipelineAsync(pooler, size, cancellation), cancellation),
            cancellation
        );
        return [totalCpuMs / repeats, maxWaitMs];
    }

    private async Task RunPipelineAsync(GrowthPooler pooler, int size, CancellationToken cancellation)
    {
        // Use a statement that no server connection has prepared, so that all responses queue behind the first Parse.
        var sql = $"select {++_pipelineCount}";
        ArrayBufferWriter<byte> output = new();
        for (var i = 0; i < size; i++)
        {
            if (kind == PipelineKind.Queries)
                FrontendMessages.WriteQuery(output, sql);
            else
                FrontendMessages.WriteParse(output, $"name{i}", sql);
        }

        if (kind == PipelineKind.Parses)
            FrontendMessages.WriteSync(output);
        await using var stream = await pooler.OpenStreamAsync("app", cancellation);
        var readTask = ReadResponsesAsync(stream, kind == PipelineKind.Queries ? size : 1, cancellation);
        await stream.WriteAsync(output.WrittenMemory, cancellation);
        await readTask;
    }

    /// <summary>Reads until the given number of ReadyForQuery messages has arrived.</summary>
    private static async Task ReadResponsesAsync(Stream stream, int readyCount, CancellationToken cancellation)
    {
        var buffer = new byte[64 * 1024];
        var buffered = 0;
        MessageScanner scanner = new(int.MaxValue);
        while (readyCount > 0)
        {
            var read = await stream.ReadAsync(buffer.AsMemory(buffered), cancellation);
            if (read == 0)
                throw new BenchException("dcp closed the connection during a pipeline");
            buffered += read;
            var offset = 0;
            while (scanner.TryReadComplete(buffer.AsSpan(offset, buffered - offset), out var length))
            {
                if (scanner.Type == (byte)BackendCode.ErrorResponse)
                    throw new BenchException("a pipeline failed");
                if (scanner.Type == (byte)BackendCode.ReadyForQuery)
                    readyCount--;
                offset += length;
            }

            buffer.AsSpan(offset, buffered - offset).CopyTo(buffer);
            buffered -= offset;
        }
    }
}
