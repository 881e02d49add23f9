namespace Dcp.Cli.Manual;

/// <summary>
/// A part of a page of the documentation. Texts have backticks around code, and keep their links until
/// <see cref="PageLinks"/> replaces them.
/// </summary>
internal closed record PageBlock
{
    /// <param name="Level">1 for a page's title, 2 for a section, and so on.</param>
    internal sealed record Heading(string Text, int Level = 1) : PageBlock;

    /// <param name="ListMarker">Mark of a list item: <c>- </c> or <c>1. </c>; empty for a paragraph.</param>
    internal record Paragraph(string ListMarker, string Text) : PageBlock;

    /// <summary>Says that the manual has nothing about a topic.</summary>
    internal sealed record NotFound(string Text) : Paragraph("", Text);

    internal sealed record Code(IReadOnlyList<string> Lines) : PageBlock;

    internal sealed record Table(IReadOnlyList<string> Header, IReadOnlyList<IReadOnlyList<string>> Rows) : PageBlock;
}
