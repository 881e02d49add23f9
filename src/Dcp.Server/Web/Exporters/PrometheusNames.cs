using System.Text;

namespace Dcp.Server.Web.Exporters;

/// <summary>Writes names and values in Prometheus' format.</summary>
internal static class PrometheusNames
{
    internal static string Convert(string name) => name.Replace('.', '_');

    /// <summary>
    /// Escapes a label's value for double quotes. Names of clients and databases may contain anything.
    /// </summary>
    internal static string Escape(string value)
    {
        if (value.AsSpan().IndexOfAny('\\', '"', '\n') < 0)
            return value;
        StringBuilder escaped = new(value.Length + 8);
        foreach (var c in value)
        {
            if (c == '\n')
                escaped.Append("\\n");
            else if (c is '\\' or '"')
                escaped.Append('\\').Append(c);
            else
                escaped.Append(c);
        }

        return escaped.ToString();
    }
}
