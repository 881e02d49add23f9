using System.Globalization;
using System.Xml.Linq;

namespace Dcp.Cluster.Processes;

/// <summary>XML as it is written in Pacemaker's manuals.</summary>
internal static class Markup
{
    /// <summary>Reads an element. Values in the text are escaped, and elements among them become part of it.</summary>
    internal static XElement Element(FormattableString text) =>
        XElement.Parse(
            string.Format(CultureInfo.InvariantCulture, text.Format, [.. text.GetArguments().Select(FormatValue)])
        );

    private static string FormatValue(object? value) =>
        value switch
        {
            XElement element => element.ToString(),
            IEnumerable<XElement> elements => string.Concat(elements),
            // A whole attribute, because only there tabs and quotes are escaped.
            _ => new XAttribute("a", value ?? "").ToString()[3..^1],
        };
}
