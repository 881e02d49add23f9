using System.Text;
using System.Text.RegularExpressions;
using Dcp.Server.Hosting;

namespace Dcp.Cli.Manual;

/// <summary>Writes a manual page with the macros of <c>man(7)</c>.</summary>
internal sealed partial class ManPageWriter
{
    private readonly StringBuilder _text = new();

    /// <param name="name">The name of the page.</param>
    /// <param name="section">1 for programs, 5 for files.</param>
    /// <param name="summary">The text for <c>apropos</c>.</param>
    internal ManPageWriter(string name, int section, string summary)
    {
        _text.Append($".TH {name.ToUpperInvariant()} {section} \"\" \"{Product.Version}\" \"\"\n");
        AddSection("NAME");
        _text.Append($"{Escape(name)} \\- {Escape(summary)}\n");
    }

    internal void AddSection(string title) => _text.Append($".SH \"{Escape(title)}\"\n");

    internal void AddHeading(string title) => _text.Append($".SS \"{Escape(title)}\"\n");

    internal void AddParagraph(string text) => _text.Append($".PP\n{FormatInlineCode(text)}\n");

    /// <summary>Adds a term with its explanation indented below it.</summary>
    internal void AddEntry(string term, string text) =>
        _text.Append($".TP\n.B \"{Escape(term)}\"\n{FormatInlineCode(text)}\n");

    /// <summary>Adds lines without changes.</summary>
    internal void AddExample(string lines)
    {
        _text.Append(".PP\n.nf\n.RS 4\n");
        foreach (var line in lines.TrimEnd('\n').Split('\n'))
            _text.Append(EscapeLine(Escape(line))).Append('\n');
        _text.Append(".RE\n.fi\n");
    }

    public override string ToString() => _text.ToString();

    /// <summary>Text between backticks is bold, as in the documentation.</summary>
    private static string FormatInlineCode(string text) =>
        string.Join(
            '\n',
            text.Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(line => EscapeLine(CodePattern().Replace(Escape(line.Trim()), @"\fB$1\fP")))
        );

    private static string Escape(string text) =>
        text.Replace("\\", @"\e", StringComparison.Ordinal)
            .Replace("-", @"\-", StringComparison.Ordinal)
            .Replace("\"", @"\(dq", StringComparison.Ordinal);

    /// <summary>A dot or an apostrophe at the beginning would make the line a command.</summary>
    private static string EscapeLine(string text) => text is ['.' or '\'', ..] ? $@"\&{text}" : text;

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex CodePattern();
}
