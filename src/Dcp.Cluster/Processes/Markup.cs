using System.Globalization;
using System.Xml.Linq;

namespace Dcp.Cluster.Processes;

/// <summary>Builds XML elements from interpolated strings.</summary>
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
            // Escapes the value as an attribute, so that tabs and quotes are escaped too.
            _ => new XAttribute("a", value ?? "").ToString()[3..^1],
        };
}
