namespace Dcp.Server.Config;

/// <summary>Reports the problems of one entry, each with its position and name.</summary>
/// <param name="Name">The entry in messages: <c>database "app"</c>.</param>
internal readonly record struct EntryProblems(ProblemList All, Position At, string Name)
{
    internal void Error(string text) => All.Error(At, $"{Name}: {text}");

    internal void Fault(string text) => All.Fault(At, $"{Name}: {text}");

    internal void Warning(string text) => All.Warning(At, $"{Name}: {text}");

    internal void Note(string text) => All.Note(At, $"{Name}: {text}");
}
