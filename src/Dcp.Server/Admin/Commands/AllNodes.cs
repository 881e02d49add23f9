using Dcp.Server.Admin.Shows;
using Dcp.Wire;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>… CLUSTER</c>: runs a command on all nodes. Every node reports its result, and a failure on one node is an error.
/// </summary>
internal static class AllNodes
{
    private static readonly IReadOnlyList<FieldDescription> s_columns = ColumnList.Of("node", "answer");

    internal static async Task RunAsync(ConsoleCall call, NodeCommand command)
    {
        if (call.Control.Cluster is not { } cluster)
        {
            call.Error("the configuration has no [cluster] section");
            return;
        }

        call.Log($"{command.Name} CLUSTER");
        var text = string.Concat(command.Name, Quoted(call.Argument), Quoted(call.Time ?? ""));
        var running = cluster.RunAsync(text);
        if (!await call.WaitUntilAsync(() => running.IsCompleted))
            return;
        var answers = await running;
        var failed = answers.Where(answer => !answer.Ok).ToList();
        if (failed.Count == 0)
        {
            call.Answer(s_columns, answers.Select(answer => new string?[] { answer.Node, answer.Text }), command.Name);
            return;
        }

        call.Error(
            $"{command.Name} failed on {failed.Count} of {answers.Count} nodes: "
                + string.Join("; ", failed.Select(Line)),
            SqlState.SystemError,
            string.Join("; ", answers.Select(Line))
        );
    }

    private static string Quoted(string word) =>
        word.Length == 0 ? "" : $" \"{word.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    private static string Line(NodeAnswer answer) => $"{answer.Node}: {answer.Text}";
}
