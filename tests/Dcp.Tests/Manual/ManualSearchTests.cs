using Dcp.Cli.Manual;

namespace Dcp.Tests.Manual;

public sealed class ManualSearchTests
{
    [Theory]
    [InlineData("rds", "managed-databases")]
    [InlineData("azure", "managed-databases")]
    [InlineData("pgbouncer", "replacing-pgbouncer")]
    [InlineData("haproxy", "replacing-haproxy")]
    [InlineData("docker", "containers")]
    [InlineData("read replica", "read-write-splitting")]
    [InlineData("replicas for reading", "read-write-splitting")]
    [InlineData("max connections", "connection-limits")]
    [InlineData("too many connections", "connection-limits")]
    [InlineData("password rotation", "runbook")]
    public void A_title_or_description_puts_its_page_first(string words, string page) =>
        Assert.Equal(page, FindPages(words)[0]);

    /// <summary>If a phrase fails, its page probably lacks the trade's word.</summary>
    [Theory]
    [InlineData("FATAL: sorry, too many clients already", "connection-limits")]
    [InlineData("prepared statement does not exist", "transaction-pooling")]
    [InlineData("server closed the connection unexpectedly", "messages")]
    [InlineData("how to upgrade without dropping connections", "upgrading")]
    [InlineData("idle in transaction", "timeouts")]
    [InlineData("temp tables", "transaction-pooling")]
    [InlineData("iam authentication", "managed-databases")]
    [InlineData("client ip address", "load-balancing")]
    [InlineData("keepalived", "high-availability")]
    [InlineData("sqlalchemy", "frameworks")]
    [InlineData("sharding", "compatibility")]
    [InlineData("watchdog standby", "high-availability")]
    [InlineData("local application pool", "frameworks")]
    [InlineData("Flyway", "frameworks")]
    [InlineData("how a client connects", "concepts")]
    [InlineData("number of active clients is always increasing", "troubleshooting")]
    [InlineData("send selects to slave", "read-write-splitting")]
    [InlineData("how to check stats?", "show")]
    [InlineData("unable to pause", "console")]
    [InlineData("ERROR db1: syntax error in connstring", "configuration")]
    [InlineData("PostgreSQL slower at load", "troubleshooting")]
    [InlineData("Add a sidecar", "kubernetes")]
    [InlineData("Failed to create a backend connection", "messages")]
    public void An_ordinary_phrase_finds_its_page_among_the_first_three(string words, string page) =>
        Assert.Contains(page, FindPages(words).Take(3));

    [Fact]
    public void The_changelog_comes_last()
    {
        var pages = FindPages("dblink");

        Assert.Equal("changelog", pages[^1]);
        Assert.Contains("transaction-pooling", pages);
    }

    [Fact]
    public void Words_match_only_from_their_start()
    {
        Assert.Empty(Search("rds", "# A\nrecords and passwords"));
        Assert.Single(Search("pass", "# A\nrecords and passwords"));
    }

    [Theory]
    [InlineData("masters and replicas", "primary standby")]
    [InlineData("SSL certs", "TLS certificate")]
    [InlineData("db config", "databases configuration")]
    [InlineData("pinned running", "pins run")]
    [InlineData("killed passing added", "kill pass add")]
    public void Synonyms_and_inflections_have_the_same_stem(string words, string sameWords) =>
        Assert.Equal(SearchWords.Split(sameWords), SearchWords.Split(words));

    [Fact]
    public void A_result_is_the_best_row_or_paragraph_under_its_heading()
    {
        var result = Search(
            "green apples",
            "# A\napples\n## B\n| x | y |\n|---|---|\n| pear | green |\n| apple | green |"
        );

        Assert.Equal("B", Assert.Single(result).Heading);
        Assert.Equal(["apple", "green"], Assert.Single(Assert.IsType<PageBlock.Table>(result[0].Passage).Rows));
    }

    [Theory]
    [InlineData("")]
    [InlineData("?!")]
    [InlineData("how do I")]
    [InlineData("xyzzy")]
    [InlineData("接続")]
    public void A_query_without_a_word_of_the_manual_finds_nothing(string words) =>
        Assert.IsType<PageBlock.NotFound>(Assert.Single(ManualTopics.Find(words)));

    private static ManualSearch.Result[] Search(string query, string page) =>
        [.. new ManualSearch([("a", "", MarkdownReader.Read(page))], query).FindResults()];

    private static string[] FindPages(string words) =>
        [
            .. ManualTopics
                .Find(words)
                .OfType<PageBlock.Heading>()
                .Select(heading => heading.Text.Split(':')[0])
                .Where(ManualTopics.PageNames.Contains)
                .Distinct(),
        ];
}
