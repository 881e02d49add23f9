namespace Dcp.Server.Config.HaproxyImport;

/// <summary>Reports about the lines of an haproxy.cfg. A line that several frontends share is reported once.</summary>
internal sealed class ImportNotes(string file, ProblemList problems)
{
    private readonly HashSet<(int Line, string Subject)> _reportedSubjects = [];

    internal void ReportIgnored(HaproxyLine line, string reason) => ReportIgnored(line.Number, line.ToString(), reason);

    internal void ReportUnneeded(HaproxyLine line, string reason) =>
        ReportUnneeded(line.Number, line.ToString(), reason);

    /// <summary>Reports a line that matters in HAProxy but is ignored by dcp.</summary>
    internal void ReportIgnored(int line, string subject, string reason)
    {
        if (_reportedSubjects.Add((line, subject)))
            problems.Warning(new Position(file, line), $"not imported: {subject} ({reason})");
    }

    /// <summary>Reports an unnecessary line.</summary>
    internal void ReportUnneeded(int line, string subject, string reason)
    {
        if (_reportedSubjects.Add((line, subject)))
            problems.Note(new Position(file, line), $"not needed: {subject} ({reason})");
    }
}
