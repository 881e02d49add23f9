using System.Buffers;
using System.Buffers.Text;
using System.Text;

namespace Dcp.Server.PoolSizing;

/// <summary>
/// Reads the few relevant values from a CockroachDB node's <c>/_status/vars</c> while the page arrives. A large node's
/// page has megabytes, which are not stored. Prometheus' text format; lines longer than any relevant one are skipped.
/// </summary>
internal sealed class StatusVarsReader
{
    private const int MaxLineLength = 1024;

    private readonly ArrayBufferWriter<byte> _line = new(MaxLineLength);
    private bool _isSkippingLine;

    /// <summary>
    /// <c>sys_runnable_goroutines_per_cpu</c>: the number of goroutines that wait for a core, per core.
    /// </summary>
    internal double? RunnablePerCpu { get; private set; }

    /// <summary><c>admission_granter_slots_exhausted_duration_kv</c>, in the unit of the node's version.</summary>
    internal double? ExhaustedDuration { get; private set; }

    /// <summary>
    /// <c>admission_wait_durations_kv</c>: the total time in nanoseconds that work has waited for admission, and the
    /// number of waits.
    /// </summary>
    internal double? WaitNanoseconds { get; private set; }

    internal double? WaitCount { get; private set; }

    /// <summary>The node's version, <c>v25.2.1</c>; null if the page does not contain it.</summary>
    internal string? Version { get; private set; }

    internal void Feed(ReadOnlySpan<byte> text)
    {
        while (!text.IsEmpty)
        {
            var lineEnd = text.IndexOf((byte)'\n');
            var part = lineEnd < 0 ? text : text[..lineEnd];
            if (_line.WrittenCount + part.Length > MaxLineLength)
                _isSkippingLine = true;
            if (!_isSkippingLine)
                _line.Write(part);
            if (lineEnd < 0)
                return;
            if (!_isSkippingLine)
                ReadLine(_line.WrittenSpan);
            _line.ResetWrittenCount();
            _isSkippingLine = false;
            text = text[(lineEnd + 1)..];
        }
    }

    private void ReadLine(ReadOnlySpan<byte> line)
    {
        var nameEnd = line.IndexOfAny((byte)'{', (byte)' ');
        if (nameEnd <= 0)
            return;
        var name = line[..nameEnd];
        if (name.SequenceEqual("build_timestamp"u8))
            Version ??= ParseLabel(line, "tag=\""u8);
        else if (name.SequenceEqual("sys_runnable_goroutines_per_cpu"u8))
            RunnablePerCpu = AccumulateMax(RunnablePerCpu, line);
        else if (name.SequenceEqual("admission_granter_slots_exhausted_duration_kv"u8))
            ExhaustedDuration = AccumulateSum(ExhaustedDuration, line);
        else if (name.SequenceEqual("admission_wait_durations_kv_sum"u8))
            WaitNanoseconds = AccumulateSum(WaitNanoseconds, line);
        else if (name.SequenceEqual("admission_wait_durations_kv_count"u8))
            WaitCount = AccumulateSum(WaitCount, line);
    }

    private static double? AccumulateMax(double? max, ReadOnlySpan<byte> line) =>
        ParseValue(line) is { } number && !(max > number) ? number : max;

    private static double? AccumulateSum(double? sum, ReadOnlySpan<byte> line) =>
        ParseValue(line) is { } number ? (sum ?? 0) + number : sum;

    private static double? ParseValue(ReadOnlySpan<byte> line)
    {
        var value = line[(line.LastIndexOf((byte)'}') + 1)..].TrimStart((byte)' ');
        if (value.IndexOf((byte)' ') is > 0 and var space && line.LastIndexOf((byte)'}') < 0)
            value = value[(space + 1)..];
        return Utf8Parser.TryParse(value, out double number, out _) && double.IsFinite(number) ? number : null;
    }

    private static string? ParseLabel(ReadOnlySpan<byte> line, ReadOnlySpan<byte> labelPrefix)
    {
        var start = line.IndexOf(labelPrefix);
        if (start < 0)
            return null;
        var value = line[(start + labelPrefix.Length)..];
        return value.IndexOf((byte)'"') is >= 0 and var end ? Encoding.UTF8.GetString(value[..end]) : null;
    }
}
