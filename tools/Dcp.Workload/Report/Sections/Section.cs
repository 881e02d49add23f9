namespace Dcp.Workload.Report.Sections;

/// <summary>A collapsible section of the page. When closed, it shows its title and main result.</summary>
/// <param name="Summary">Main result in a few words, next to the title.</param>
internal sealed record Section(string Title, string Summary, Html Body)
{
    public bool IsOpen { get; init; }

    public static Html Render(IEnumerable<Section?> sections, string id)
    {
        Section[] all = [.. sections.OfType<Section>()];
        return $"""
            <nav class="contents">{all.Select(
                (section, index) => (Html)$"""<a href="#{id}s{index}">{section.Title}</a> """
            )}<button type="button">Open all</button></nav>
            {all.Select((section, index) => section.Render($"{id}s{index}"))}
            """;
    }

    private Html Render(string id) =>
        $"""
            <details class="section" id="{id}"{(IsOpen ? Html.Raw(" open") : Html.Empty)}>
            <summary><h2>{Title}</h2> <span class="gist">{Summary}</span></summary>
            {Body}
            </details>

            """;
}
