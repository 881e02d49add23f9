namespace Dcp.Server.Config;

/// <summary>Reports the problems of one entry, each with its position and name.</summary>
/// <param name="Title">The entry in messages: <c>database "app"</c>.</param>
internal readonly record struct EntryProblems(ProblemList Problems, Position At, string Title)
{
    internal void Error(string text) => Problems.Error(At, $"{Title}: {text}");

    internal void ErrorIfStrict(string text) => Problems.ErrorIfStrict(At, $"{Title}: {text}");

    internal void Warning(string text) => Problems.Warning(At, $"{Title}: {text}");

    internal void Note(string text) => Problems.Note(At, $"{Title}: {text}");
}
