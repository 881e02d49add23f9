using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Isolation;

/// <summary>
/// Vectors by which state has reached other clients before. A client sends the lines, one after another, and
/// disconnects; the next one checks its session.
/// </summary>
[Collection(nameof(IsolationFixture))]
[Trait("Category", "Smoke")]
public sealed class KnownLeakTests(IsolationFixture fixture)
{
    /// <summary>
    /// Placeholder for a comment that is longer than the part of a statement that poolers search or keep.
    /// </summary>
    private const string PaddingPlaceholder = "PADDING";

    /// <summary>Placeholder for the name of a custom setting that no client has used yet.</summary>
    private const string NamePlaceholder = "NAME";

    [Theory]
    [InlineData("PADDING select pg_catalog.set_config('search_path', '', false); set row_security = off")]
    [InlineData("set work_mem = '3MB' PADDING")]
    [InlineData("set app.tenant = 'acme' PADDING")]
    [InlineData("select pg_advisory_lock(7) PADDING")]
    [InlineData("create temp table tt(a int) PADDING")]
    [InlineData("listen abc PADDING")]
    [InlineData("prepare abc as select 1 PADDING")]
    public Task State_from_a_very_long_query_does_not_leak(string sql) => AssertNoLeakAsync(sql);

    [Theory]
    [InlineData("begin; set NAME = 'acme'; commit")]
    [InlineData("set \"NAME\" = 'acme'")]
    [InlineData("begin\nset \"NAME\" = 'acme'\ncommit")]
    [InlineData("set \"NAME\" = 'acme'\nbegin\nset work_mem = '1MB'\ncommit")]
    [InlineData("do $$ begin perform set_config('NAME', 'acme', false); end $$")]
    [InlineData("do $$ begin set NAME = 'acme'; end $$")]
    [InlineData(
        "create or replace procedure shop.known() language plpgsql as $$ begin perform set_config('NAME', 'acme', false); end $$\ncall shop.known()"
    )]
    [InlineData(
        "create or replace function shop.known_too() returns text language sql as $$ select set_config('NAME', 'acme', false) $$\nselect shop.known_too()"
    )]
    public Task A_custom_setting_does_not_leak(string sql) => AssertNoLeakAsync(sql);

    /// <summary>The client's own operators and functions must not influence the pooler's queries.</summary>
    [Theory]
    [InlineData("do $$ begin perform set_config('statement_timeout', '777', false); end $$")]
    [InlineData("do $$ begin perform pg_advisory_lock(77); end $$")]
    [InlineData("do $$ begin perform set_config('NAME', 'acme', false); end $$")]
    public Task A_client_cannot_hide_session_state_with_custom_operators(string sql) =>
        AssertNoLeakAsync(
            $"""
            drop schema if exists o cascade; create schema o
            create function o.no(text, text) returns bool language sql as 'select false'
            create function o.no(int, int) returns bool language sql as 'select false'
            create operator o.= (leftarg = text, rightarg = text, function = o.no)
            create operator o.= (leftarg = int, rightarg = int, function = o.no)
            set search_path = o, pg_catalog
            {sql}
            """
        );

    /// <summary>
    /// A function that was just created or changed on a direct connection leaks no state either.
    /// </summary>
    [Fact]
    public async Task Settings_from_a_new_or_replaced_function_do_not_leak()
    {
        await fixture.ChangeDirectlyAsync(
            "create or replace function shop.newcomer() returns int language sql as 'select 1'"
        );
        await AssertNoLeakAsync("select shop.newcomer()");

        // dcp may have read the function by now. It would notice a direct change only after some seconds.
        await using (var admin = await fixture.ConnectAsync(Users.Admin))
        {
            var replacement = Request.Query(
                "create or replace function shop.newcomer() returns int language plpgsql "
                    + "as 'begin set work_mem = 12345; return 1; end'"
            );
            Assert.Equal("", await admin.SendToBothAsync(replacement));
        }

        await AssertNoLeakAsync("select shop.newcomer()");
    }

    private async Task AssertNoLeakAsync(string sql)
    {
        var text = sql.Replace(NamePlaceholder, fixture.NextCustomName(), StringComparison.Ordinal)
            .Replace(PaddingPlaceholder, $"/* {new string('x', 33_000)} */", StringComparison.Ordinal);
        using var earlierClient = await fixture.ConnectNewClientAsync(Users.Trust);
        await using (var client = await fixture.ConnectAsync(Users.Trust))
        {
            foreach (var line in text.Split('\n'))
                Assert.Equal("", await client.SendToBothAsync(Request.Query(line)));
            await client.Pooled.TerminateAsync();
        }

        List<string> differences = [];
        using var laterClient = await fixture.ConnectNewClientAsync(Users.Trust);
        foreach (var otherClient in (RawClient[])[earlierClient, laterClient])
            differences.Add(
                (await ObservedSession.CaptureAsync(otherClient, fixture.CustomNameCount)).Diff(
                    fixture.GetFreshSession(Users.Trust)
                )
            );
        if (differences.Any(difference => difference.Length > 0))
            await fixture.ReplaceConnectionsAsync();
        Assert.True(
            differences.All(difference => difference.Length == 0),
            $"After\n{SqlSpelling.Shorten(text)}\nanother client sees\n{string.Join('\n', differences)}"
        );
    }
}
