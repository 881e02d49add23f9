namespace Dcp.Demo;

/// <summary>Progress for logs and pipes: a line when a step ends, and one for every 30 seconds that it lasts.</summary>
internal sealed class PlainDisplay(TextWriter output, TimeProvider time) : IDemoDisplay
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(30);

    private readonly long _startedAt = time.GetTimestamp();

    public Task RunAsync(Func<Task> work) => work();

    public void WriteLine(string text)
    {
        lock (output)
            output.WriteLine(text);
    }

    public IDemoStep Begin(string title) => new Step(this, title);

    private void WriteStepLine(string title, string detail)
    {
        lock (output)
            output.WriteLine($"[{time.GetElapsedTime(_startedAt).TotalSeconds, 6:0.0} s] {title}: {detail}");
    }

    private sealed class Step(PlainDisplay display, string title) : IDemoStep
    {
        private long _lastReportAt = display.Now;

        public void Report(double? fraction, string detail)
        {
            if (display.TimeSince(_lastReportAt) < ReportInterval)
                return;
            _lastReportAt = display.Now;
            display.WriteStepLine(title, fraction >= 0.01 ? $"{fraction:0 %}, {detail}" : detail);
        }

        public void End(string detail) => display.WriteStepLine(title, detail);
    }

    private long Now => time.GetTimestamp();

    private TimeSpan TimeSince(long timestamp) => time.GetElapsedTime(timestamp);
}
