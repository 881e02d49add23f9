using Dcp.Server.PreparedStatements;

namespace Dcp.Tests.PreparedStatements;

public sealed class ServerStatementsTests
{
    private readonly ServerStatements _server = new();
    private readonly ClientStatements _client = new(1, new StatementStore(new([])));

    [Fact]
    public void A_failed_Parse_makes_the_server_s_unnamed_statement_unknown()
    {
        _client.SetUnnamed("select 1\0\0\0"u8);
        _server.SetUnnamed(_client);
        Assert.True(_server.HasUnnamedFor(_client));

        _server.InvalidateUnnamed(_client, _client.UnnamedVersion - 1);
        Assert.True(_server.HasUnnamedFor(_client));
        _server.InvalidateUnnamed(_client, _client.UnnamedVersion);
        Assert.Equal((false, false), (_server.HasUnnamedFor(_client), _server.HasNoUnnamed));
    }

    [Fact]
    public void A_late_description_of_a_closed_statement_does_not_apply_to_its_successor()
    {
        Statement statement = new("1", null, 0, "select 1\0\0\0"u8);
        var closedEntry = _server.Add(statement);
        Assert.True(_server.TryEvict(1, out _));
        var newEntry = _server.Add(statement);
        closedEntry.ShapeHash = 7;
        Assert.Equal(ResultShape.Unknown, _server.Find(statement)!.ShapeHash);

        newEntry.ShapeHash = 8;
        Assert.Equal(8, _server.Find(statement)!.ShapeHash);
    }

    [Fact]
    public void An_invalidated_statement_is_not_used_and_is_closed_before_the_next_Parse()
    {
        Statement statement = new("1", null, 0, "select 1\0\0\0"u8);
        _server.Add(statement);
        _server.Invalidate();

        Assert.False(_server.TryTouch(statement));
        Assert.True(_server.TryEvict(limit: 100, out var evicted));
        Assert.Same(statement, evicted);
        Assert.Equal(0, _server.Count);
    }

    [Fact]
    public void A_skipped_Close_does_not_replace_a_later_entry_of_its_statement()
    {
        Statement statement = new("1", null, 0, "select 1\0\0\0"u8);
        var closedEntry = _server.Add(statement);
        Assert.True(_server.TryEvict(1, out _));
        var newEntry = _server.Add(statement);

        _server.Restore(statement, closedEntry);

        Assert.Same(newEntry, _server.Find(statement));
    }

    [Theory]
    [InlineData(true, false, true)]
    [InlineData(true, true, false)]
    [InlineData(false, false, false)]
    public void After_a_skipped_Close_a_statement_is_used_again_or_closed_next(
        bool isNeeded,
        bool isInvalidated,
        bool isUsed
    )
    {
        Statement statement = new("1", null, 0, "select 1\0\0\0"u8);
        var closedEntry = _server.Add(statement);
        Assert.True(_server.TryEvict(1, out _));
        if (isInvalidated)
            _server.Invalidate();
        _server.Add(new Statement("2", null, 0, "select 2\0\0\0"u8));

        _server.Restore(statement, isNeeded ? closedEntry : null);

        Assert.Equal(isUsed, _server.TryTouch(statement));
        Assert.Equal(!isUsed, _server.TryEvict(limit: 100, out _));
    }
}
