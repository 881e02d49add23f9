namespace Dcp.Server.Config.HaproxyImport;

/// <summary>Reports about the lines of an haproxy.cfg. A line that several frontends share is reported once.</summary>
internal sealed class ImportNotes(string file, ProblemList problems)
{
    private readonly HashSet<(int Line, string Subject)> _reportedSubjects = [];

    private readonly HashSet<(int Line, string Subject)> _refusedSubjects = [];

    /// <summary>The frontend that is being translated has more than one host to choose from.</summary>
    internal bool HasSeveralHosts { get; set; }

    internal void ReportRouting(HaproxyLine line, string reason) => ReportRouting(line.Number, line.ToString(), reason);

    /// <summary>
    /// Reports a line that dcp cannot translate and that may decide which host gets a client. Without it, writes could
    /// go to a standby, so it is an error.
    /// </summary>
    internal void ReportRouting(int line, string subject, string reason)
    {
        if (!HasSeveralHosts)
            ReportIgnored(line, subject, reason);
        else if (_refusedSubjects.Add((line, subject)))
            problems.Error(
                new Position(file, line),
                $"cannot import {subject} ({reason}). It may decide which host gets the writes, so replace or remove it"
            );
    }

    internal void ReportIgnored(HaproxyLine line, string reason) => ReportIgnored(line.Number, line.ToString(), reason);

    internal void ReportUnneeded(HaproxyLine line, string reason) =>
        ReportUnneeded(line.Number, line.ToString(), reason);

    /// <summary>Reports a line that matters in HAProxy but is ignored by dcp.</summary>
    internal void ReportIgnored(int line, string subject, string reason)
    {
        if (_reportedSubjects.Add((line, subject)))
            problems.Warning(new Position(file, line), $"not imported: {subject} ({reason})");
    }

    /// <summary>Reports a line that is imported, but does more in dcp than in HAProxy.</summary>
    internal void ReportDifferent(HaproxyLine line, string difference)
    {
        if (_reportedSubjects.Add((line.Number, line.ToString())))
            problems.Warning(new Position(file, line.Number), $"differs in dcp: {line} ({difference})");
    }

    /// <summary>Reports an unnecessary line.</summary>
    internal void ReportUnneeded(int line, string subject, string reason)
    {
        if (_reportedSubjects.Add((line, subject)))
            problems.Note(new Position(file, line), $"not needed: {subject} ({reason})");
    }
}
