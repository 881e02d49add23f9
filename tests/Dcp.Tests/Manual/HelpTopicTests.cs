using Dcp.Cli.Commands;
using Dcp.Cli.Manual;
using Dcp.Server.Admin.Commands;
using Dcp.Server.Admin.Shows;
using Dcp.Tools;

namespace Dcp.Tests.Manual;

public sealed class HelpTopicTests
{
    [Theory]
    [InlineData("troubleshooting", "Troubleshooting")]
    [InlineData("Replacing PgBouncer", "Replacing PgBouncer")]
    [InlineData("manual", "The dcp manual")]
    [InlineData("Read/write splitting", "Read/write splitting")]
    [InlineData("error messages", "Error messages")]
    [InlineData("balancing", "Load balancing")]
    [InlineData("running", "Runbook")]
    [InlineData("upgrade", "Upgrading")]
    [InlineData("reads", "Read/write splitting")]
    public void A_page_is_found_by_its_name(string topic, string title) =>
        Assert.StartsWith(title, RenderHelp(topic), StringComparison.OrdinalIgnoreCase);

    [Theory]
    [InlineData("environment", "configuration: Environment variables")]
    [InlineData("failover", "high-availability: Failover")]
    [InlineData("kerberos", "authentication: Kerberos")]
    [InlineData("logs", "monitoring: Logging")]
    [InlineData("patroni", "load-balancing: Patroni")]
    [InlineData("pool-size", "capacity: Pool sizing")]
    [InlineData("regions", "load-balancing: Regions and availability zones")]
    [InlineData("retries", "guarantees: Retries")]
    [InlineData("retry", "guarantees: Retries")]
    [InlineData("web", "monitoring: Web dashboard")]
    public void A_short_name_leads_to_its_section(string topic, string heading) =>
        Assert.StartsWith(heading, RenderHelp(topic), StringComparison.Ordinal);

    [Fact]
    public void Every_completed_topic_has_text() =>
        Assert.All(ManualTopics.Names, name => Assert.True(ManualTopics.Find(name) is [PageBlock.Heading, _, ..]));

    [Theory]
    [InlineData("max_client_conn", "settings: ", "100")]
    [InlineData("cl_waiting", "show: ", "clients waiting for a server connection")]
    [InlineData("no such database: shop", "messages: ", "3D000")]
    [InlineData("DcpTargetDown", "metrics: ", "warning")]
    public void Rows_of_tables_in_the_manual_are_found_by_name(string topic, string page, string meaning)
    {
        var text = RenderHelp(topic);

        Assert.StartsWith(page, text, StringComparison.Ordinal);
        Assert.Contains(meaning, text, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_console_command_leads_to_its_description() =>
        Assert.All(
            CommandTable
                .Names.Except(["SHOW"])
                .Concat(["pause", "SET TARGET", "SHUTDOWN WAIT_FOR_SERVERS", "SHOW HELP"]),
            name =>
                Assert.Matches(
                    $"(?i)(^|\n)console: Commands\n\n(command .*\n)?.*{name.Split(' ')[^1]}",
                    RenderHelp(name)
                )
        );

    [Fact]
    public void Every_SHOW_command_leads_to_its_columns()
    {
        Assert.All(ShowRegistry.All, show =>
            Assert.Matches($@"(?s)^show: .*\b{show.Name}\b", RenderHelp($"SHOW {show.Name}"))
        );
        Assert.Contains("sv_being_canceled", RenderHelp("show pools"), StringComparison.Ordinal);
        Assert.StartsWith("show: STATS\n", RenderHelp("stats_totals"), StringComparison.Ordinal);
    }

    [Fact]
    public void Each_section_lists_the_topics_that_it_links_to()
    {
        var page = MarkdownReader.Read(
            "# A\n[b](tls.md#x) [`[c]`](tls.md) [d](#e) [f](../bench/README.md)\n"
                + "## E\n| g |\n|---|\n| [h](grafana/README.md) |"
        );

        Assert.Equal(
            "A\n\nb [c] d f\n\nSee also, with dcp help: tls\n\nE\n\ng\nh\n\nSee also, with dcp help: metrics\n",
            PageFormatter.Format(PageLinks.Replace(page), 80, isStyled: false)
        );
        Assert.All(ManualTopics.PageNames, name =>
            Assert.DoesNotContain("](", RenderHelp(name), StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("max_host_connections")]
    [InlineData("managed-databases")]
    [InlineData("connection-limits")]
    public void Each_recipe_for_a_limit_names_the_connections_outside_it(string topic) =>
        Assert.Contains("max_abandoned_connections", RenderHelp(topic), StringComparison.Ordinal);

    [Fact]
    public void A_section_is_found_by_its_heading()
    {
        var text = RenderHelp("pinning");

        Assert.StartsWith("transaction-pooling: Pinning", text, StringComparison.Ordinal);
        Assert.Contains("pinned_overflow", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("admin -c dcp.ini pau", "pause")]
    [InlineData("admin -c dcp.ini show poo", "pools")]
    [InlineData("admin -c dcp.ini SHOW POO", "POOLS")]
    [InlineData("workload run fli", "flights")]
    public void Shells_get_pages_console_commands_and_workloads_to_complete(string line, string word) =>
        Assert.Contains(
            word,
            DcpCommand.Create(ToolCommands.Create()).Parse(line).GetCompletions().Select(item => item.Label)
        );

    [Fact]
    public void Other_words_are_searched_in_all_pages() =>
        Assert.Contains("advisory lock", RenderHelp("advisory lock"), StringComparison.OrdinalIgnoreCase);

    [Theory]
    [InlineData("help", "serve")]
    [InlineData("serve", "pool-size")]
    public void Commands_are_no_topic(params string[] args) =>
        Assert.Empty(HelpTopic.Find(DcpCommand.Create(ToolCommands.Create()), args));

    [Fact]
    public void Unknown_words_lead_to_the_list_of_pages() =>
        Assert.StartsWith("No manual entry for no such thing.", RenderHelp("no such thing"), StringComparison.Ordinal);

    [Fact]
    public void Every_page_fits_the_terminal()
    {
        Assert.True(ManualTopics.PageNames.Count > 20);
        foreach (var line in ManualTopics.PageNames.SelectMany(page => RenderHelp(page).Split('\n')))
            Assert.True(
                line.Length <= 80 || line.StartsWith("    ", StringComparison.Ordinal) || !line.Contains(' '),
                line
            );
    }

    [Fact]
    public void A_table_that_is_too_wide_becomes_a_list()
    {
        PageBlock.Table table = new(
            ["name", "takes", "meaning"],
            [
                ["`a`", "text", "one two"],
                ["b", "", "three"],
            ]
        );

        Assert.Equal(
            "name  takes  meaning\na     text   one two\nb            three\n",
            PageFormatter.Format([table], 30, false)
        );
        Assert.Equal(
            "a\n    takes: text\n    meaning: one\n    two\nb\n    meaning:\n    three\n",
            PageFormatter.Format([table], 16, false)
        );
        Assert.StartsWith("\e[1ma\e[0m\n", PageFormatter.Format([table], 16, true), StringComparison.Ordinal);
    }

    private static string RenderHelp(string topic) =>
        PageFormatter.Format(
            HelpTopic.Find(DcpCommand.Create(ToolCommands.Create()), ["help", .. topic.Split(' ')]),
            80,
            isStyled: false
        );
}
