using System.Text;
using Dcp.Server.PreparedStatements;

namespace Dcp.Tests.PreparedStatements;

public sealed class ClientStatementsTests
{
    private readonly StatementTable _table = new();
    private readonly ClientStatements _statements = new(1);

    /// <summary>A Parse fails late, when the client has prepared something else under its name already.</summary>
    [Fact]
    public void A_statement_that_is_removed_leaves_a_newer_one_of_the_same_name()
    {
        var older = Add("s", "select 1");
        _statements.Remove(older);
        var newer = Add("s", "select 2");
        _statements.Remove(older);

        Assert.Same(newer, _statements.Find("s"u8));
        Assert.Equal(1, _statements.Count);
        var size = _statements.SizeInBytes;
        _statements.Remove(newer);
        Assert.Null(_statements.Find("s"u8));
        Assert.Equal((true, 0), (size > 0, _statements.SizeInBytes));
    }

    [Fact]
    public void Clearing_an_old_version_of_the_unnamed_statement_keeps_the_newer_one()
    {
        _statements.SetUnnamed("select 1\0\0\0"u8);
        var oldVersion = _statements.UnnamedVersion;
        _statements.SetUnnamed("select 2\0\0\0"u8);
        _statements.ClearUnnamed(oldVersion);
        Assert.True(_statements.HasUnnamedBody);
        Assert.Equal("select 2\0\0\0"u8, _statements.UnnamedBody);

        _statements.ClearUnnamed(_statements.UnnamedVersion);
        Assert.Equal((false, 0), (_statements.HasUnnamedBody, _statements.UnnamedVersion));
    }

    private ClientStatement Add(string name, string sql)
    {
        ClientStatement statement = new(
            _statements,
            Encoding.UTF8.GetBytes(name),
            _table.Intern(Encoding.UTF8.GetBytes($"{sql}\0\0\0"), null)
        );
        _statements.Add(statement);
        return statement;
    }
}
