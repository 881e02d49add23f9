using Dcp.Cluster.Processes;
using Dcp.Server.Telemetry;

namespace Dcp.Cluster.Pacemaker;

/// <summary>
/// The node attribute with a node's <see cref="NodeProblem"/>s. It is private, which keeps it out of the CIB. A change
/// of any other attribute interrupts Pacemaker's current actions, and clients must not be able to cause that.
/// </summary>
internal static class ProblemAttribute
{
    internal const string Name = "dcp-problems";

    /// <summary>Pacemaker logs each value, so only the worst problems are listed.</summary>
    private const int MaxProblems = 8;
    private const int MaxTextLength = 400;

    private static readonly NodeProblem s_unknown = NodeProblem.CreateCritical(
        ProblemKind.Cluster,
        Name,
        "Pacemaker does not have its list of problems.",
        "On that node, run: dcp problems"
    );

    internal static string Format(IEnumerable<NodeProblem> problems)
    {
        var words =
            from problem in Choose(problems)
            let fields = (string[])[problem.Severity, problem.Kind, problem.Subject, problem.Summary, problem.Remedy]
            select string.Join(',', fields.Select(Escape));
        return string.Join(' ', words.DefaultIfEmpty("-"));

        static string Escape(string text) =>
            Uri.EscapeDataString(text.Length <= MaxTextLength ? text : $"{text[..MaxTextLength]}...");
    }

    /// <summary>Adds each node's problems to the view, because crm_mon does not show private attributes.</summary>
    internal static async Task<ClusterView> AddToAsync(ClusterView view) =>
        view.Nodes.Any(node => node.Report is not null)
            ? AddTo(view, await AttributeQuery.RunAsync(Name, ExternalTool.DefaultTimeout))
            : view;

    /// <param name="queryOutput">The output of <c>attrd_updater --query</c>.</param>
    internal static ClusterView AddTo(ClusterView view, string queryOutput)
    {
        var values = AttributeQuery.Parse(queryOutput);
        return view with
        {
            Nodes =
            [
                .. from node in view.Nodes
                select node.Report is { } report
                    ? node with
                    {
                        Report = report with { Problems = Parse(values[node.Name].FirstOrDefault()) },
                    }
                    : node,
            ],
        };
    }

    /// <summary>The problems that the attribute has room for. A pause is only info, but must not be cut.</summary>
    private static IEnumerable<NodeProblem> Choose(IEnumerable<NodeProblem> problems) =>
        problems.OrderByDescending(problem => (problem.IsPause, problem.FailsStatus)).Take(MaxProblems);

    private static NodeProblem[] Parse(string? value) =>
        string.IsNullOrEmpty(value)
            ? [s_unknown]
            :
            [
                .. from word in value.Split(' ')
                let fields = Array.ConvertAll(word.Split(','), Uri.UnescapeDataString)
                where fields.Length >= 5
                select new NodeProblem(fields[0], fields[1], fields[2], fields[3], fields[4]),
            ];
}
