using System.Globalization;
using System.Text;
using Dcp.Client;
using Dcp.Terminal;
using Row = System.Collections.Generic.Dictionary<string, string>;

namespace Dcp.Cli.Admin;

/// <summary>The text of <c>dcp advise</c>: a paragraph for each application, and the lines to configure.</summary>
/// <param name="width">The width of the output, in columns.</param>
internal sealed class AdviceReport(int width)
{
    private const int LabelWidth = 15;
    private const int MaxStatementLength = 160;

    private readonly StringBuilder _text = new();

    /// <param name="applications">The result of SHOW ADVICE.</param>
    /// <param name="state">The result of SHOW ADVICE_STATE.</param>
    internal string Format(SimpleQueryResult applications, SimpleQueryResult state)
    {
        var rows = applications.RowsByColumn();
        if (rows.Count == 0)
            return "dcp is observing, and has seen no traffic yet.\n";

        var transactions = Count(rows.Sum(row => GetNumber(row, "transactions")), "transaction");
        var period = FormatTime(GetNumber(rows[0], "seconds") * 1000);
        _text
            .Append(
                TextWidth.Wrap(
                    $"This advice rests on {transactions} in {period}. It misses whatever did not run in that time.",
                    width
                )
            )
            .Append('\n');
        var stateByApplication = state.RowsByColumn().ToLookup(GetKey);
        foreach (var row in rows)
            AppendApplication(row, [.. stateByApplication[GetKey(row)]]);

        if (rows[0]["total_pool_size"] is { Length: > 0 } total)
            AppendParagraph($"The advised pools add up to {total} server connections for each dcp process.");
        foreach (var steps in rows.Select(row => row["next_steps"]).Except([""]))
            AppendParagraph(steps);
        AppendParagraph(
            "Replace or add these lines, and reload."
                + (
                    rows.Exists(row => row["line"].Contains(" ... ", StringComparison.Ordinal))
                        ? " \"...\" stands for keys that may hold secrets. Copy them from the present entry, or from its wildcard."
                        : ""
                )
        );
        (string Section, string Line)[] lines =
        [
            .. rows.Select(row => (row["section"], row["line"])),
            .. rows.Where(row => row["global_line"].Length > 0).Select(row => ("pgbouncer", row["global_line"])),
        ];
        foreach (var section in lines.Distinct().GroupBy(line => line.Section, line => line.Line))
            _text.Append($"\n[{section.Key}]\n").AppendJoin('\n', section).Append('\n');
        return ResultFormatter.Sanitize(_text.ToString(), keepLineBreaks: true);
    }

    private void AppendParagraph(string text) => _text.Append('\n').Append(TextWidth.Wrap(text, width)).Append('\n');

    private void AppendApplication(Row row, Row[] state)
    {
        var name = row["application"].Length > 0 ? row["application"] : "(no name)";
        _text
            .Append('\n')
            .Append(ResultFormatter.Sanitize($"{name}: user {row["user"]}, database {row["database"]}"))
            .Append('\n');
        var clients = Count(GetNumber(row, "clients"), "client");
        Append("traffic", $"{Count(GetNumber(row, "transactions"), "transaction")} from up to {clients}");
        Append("concurrent", $"{row["concurrent_p99"]} at the 99th percentile, {row["concurrent_peak"]} at the peak");
        Append("state", state.Length == 0 ? "none" : "");
        foreach (var use in state)
        {
            var leak = use["can_leak"] == "1" ? "CAN REACH OTHER CLIENTS TODAY" : "does not reach other clients today";
            Append($"  {use["outcome"]}", $"{use["state"]}, used {Count(GetNumber(use, "uses"), "time")}; {leak}");
            Append(
                "",
                use["statement"] is { Length: > MaxStatementLength } sql
                    ? $"> {sql[..MaxStatementLength]}..."
                    : $"> {use["statement"]}"
            );
            Append("", use["cause"].Length > 0 ? $"It {use["cause"]}. {use["detail"]}" : use["detail"]);
        }

        if (GetNumber(row, "pinned") is > 0 and var pinned)
            Append(
                "pinned",
                $"up to {Count(pinned, "client")} at once, for up to {FormatTime(GetNumber(row, "longest_pin_ms"))}"
            );
        Append("pool", row["reason"]);
        if (row["gaps"].Length > 0)
            Append("gaps", row["gaps"]);
    }

    private void Append(string label, string text) =>
        _text
            .Append(
                (
                    $"  {label}".PadRight(LabelWidth)
                    + TextWidth.Wrap(text, width, new string(' ', LabelWidth), LabelWidth)
                ).TrimEnd()
            )
            .Append('\n');

    private static (string, string, string) GetKey(Row row) => (row["database"], row["user"], row["application"]);

    private static long GetNumber(Row row, string column) => long.Parse(row[column], CultureInfo.InvariantCulture);

    private static string Count(long count, string noun) => count == 1 ? $"1 {noun}" : $"{count:N0} {noun}s";

    private static string FormatTime(long milliseconds) =>
        milliseconds switch
        {
            < 1000 => $"{Math.Max(milliseconds, 1)} ms",
            < 120_000 => $"{milliseconds / 1000} s",
            < 7_200_000 => $"{milliseconds / 60_000} min",
            _ => $"{milliseconds / 3_600_000} h",
        };
}
