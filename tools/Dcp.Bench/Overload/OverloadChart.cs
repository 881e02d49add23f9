using System.Globalization;
using System.Security;
using System.Text;

namespace Dcp.Bench.Overload;

/// <summary>Draws goodput over time as SVG, with a panel for each case and load and a line for each pooler.</summary>
internal static class OverloadChart
{
    private const int Width = 640;
    private const int PanelHeight = 250;
    private const int Left = 48;
    private const int Right = Width - 76;
    private const int Top = 62;
    private const int Bottom = PanelHeight - 36;

    private const string Style = """
        <style>
        text { font: 14px system-ui, "Liberation Sans", sans-serif; fill: #5a6472 }
        .title { font-weight: 600; fill: #1b1f24 }
        line { stroke: #d9dee5 }
        polyline { fill: none; stroke-width: 2.5; stroke-linejoin: round }
        polyline.dcp { stroke: #1f5fbf } text.dcp { fill: #1f5fbf }
        polyline.pgbouncer { stroke: #b35900; stroke-dasharray: 7 4 } text.pgbouncer { fill: #b35900 }
        polyline.tuned { stroke: #2b7a4b; stroke-dasharray: 2 4 } text.tuned { fill: #2b7a4b }
        </style>
        """;

    internal static string Draw(OverloadReport report)
    {
        var panels = report.Results.GroupBy(result => (result.Case, result.Load)).ToList();
        var height = PanelHeight * panels.Count;
        StringBuilder svg = new();
        Add(svg, $"<svg xmlns='http://www.w3.org/2000/svg' width='{Width}' viewBox='0 0 {Width} {height}' role='img'>");
        Add(svg, $"<title>Goodput under overload, in responses per second</title>{Style}");
        Add(svg, $"<rect width='{Width}' height='{height}' fill='#fff'/>");
        foreach (var (index, panel) in panels.Index())
        {
            Add(svg, $"<g transform='translate(0 {index * PanelHeight})'>");
            Add(
                svg,
                $"<text class='title' x='{Left}' y='22'>Goodput/s at {panel.Key.Load}x load ({panel.Key.Case})</text>"
            );
            DrawPanel(svg, report, [.. panel]);
            Add(svg, $"</g>");
        }

        return svg.Append("</svg>\n").ToString();
    }

    private static void DrawPanel(StringBuilder svg, OverloadReport report, OverloadResult[] results)
    {
        var (options, capacity) = (report.Options, report.Capacity);
        var maxValue = Math.Max(capacity * 1.1, results.Max(result => result.Useful.Max()));
        var (overloadLeft, overloadRight) = (X(OverloadOptions.LeadInSeconds), X(options.End));
        Add(
            svg,
            $"<rect x='{overloadLeft:0.#}' y='{Top}' width='{overloadRight - overloadLeft:0.#}' height='{Bottom - Top}' fill='#f1f3f6'/>"
        );
        Add(
            svg,
            $"<text x='{(overloadLeft + overloadRight) / 2:0.#}' y='{Bottom + 22}' text-anchor='middle'>overload for {options.Seconds} s</text>"
        );
        Add(svg, $"<text x='{Right}' y='{Bottom + 22}' text-anchor='end'>then half capacity</text>");
        foreach (var value in (double[])[0, capacity / 2, capacity])
        {
            Add(svg, $"<line x1='{Left}' x2='{Right}' y1='{Y(value):0.#}' y2='{Y(value):0.#}'/>");
            Add(svg, $"<text x='{Left - 8}' y='{Y(value) + 5:0.#}' text-anchor='end'>{value:0}</text>");
        }

        Add(svg, $"<text x='{Right + 8}' y='{Y(capacity) + 5:0.#}'>capacity</text>");
        foreach (var (index, result) in results.Index())
        {
            var points = result.Useful.Select(
                (count, second) => string.Create(CultureInfo.InvariantCulture, $"{X(second + 0.5):0.#},{Y(count):0.#}")
            );
            var name = SecurityElement.Escape(result.Version.Split('+', '(')[0].TrimEnd());
            Add(svg, $"<polyline class='{result.Target}' points='{string.Join(' ', points)}'/>");
            Add(
                svg,
                $"<text class='{result.Target}' x='{Left + (index * 220)}' y='46'>{name}: {result.UsefulRate:0}</text>"
            );
        }

        double X(double second) => Left + ((Right - Left) * second / options.Length);

        double Y(double value) => Bottom - ((Bottom - Top) * value / maxValue);
    }

    private static void Add(StringBuilder svg, FormattableString element) =>
        svg.Append(element.ToString(CultureInfo.InvariantCulture)).Append('\n');
}
