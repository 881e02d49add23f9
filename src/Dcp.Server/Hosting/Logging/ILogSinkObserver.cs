namespace Dcp.Server.Hosting;

/// <summary>Receives reports from a <see cref="LogSink"/>. Any thread; must not block.</summary>
internal interface ILogSinkObserver
{
    /// <summary>Formats a text as a line of the log.</summary>
    byte[] FormatLine(string text);

    /// <param name="lineCount">The number of lost lines; 0 if only a file could not be opened.</param>
    void OnLinesLost(LogSink sink, string text, int lineCount);

    /// <summary>Reports that lines are written again.</summary>
    void OnRecovered(LogSink sink);
}
