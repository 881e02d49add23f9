namespace Dcp.Server.Config.Haproxy;

/// <summary>Reports about the lines of an haproxy.cfg. A line that several frontends share is reported once.</summary>
internal sealed class HaproxyRemarks(string file, ProblemList problems)
{
    private readonly HashSet<(int Line, string What)> _said = [];

    internal void LeftOut(HaproxyLine line, string why) => LeftOut(line.Number, line.ToString(), why);

    internal void NotNeeded(HaproxyLine line, string why) => NotNeeded(line.Number, line.ToString(), why);

    /// <summary>Reports a line that matters in HAProxy but is ignored by dcp.</summary>
    internal void LeftOut(int line, string what, string why)
    {
        if (_said.Add((line, what)))
            problems.Warning(new Position(file, line), $"not imported: {what} ({why})");
    }

    /// <summary>Reports an unnecessary line.</summary>
    internal void NotNeeded(int line, string what, string why)
    {
        if (_said.Add((line, what)))
            problems.Note(new Position(file, line), $"not needed: {what} ({why})");
    }
}
