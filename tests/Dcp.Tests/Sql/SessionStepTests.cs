using System.Text;
using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class LocalChangesTests
{
    [Theory]
    [InlineData("set local search_path to a, \"B\"", "search_path ==a, \"B\"")]
    [InlineData("SET LOCAL search_path = 'a' ; select 1", "search_path =='a'")]
    [InlineData("set local schema 'a'", "search_path =='a'")]
    [InlineData("set local time zone 'UTC'", "timezone =='UTC'")]
    [InlineData("set local session authorization bob", "session_authorization ==bob")]
    [InlineData("set local role bob", "role ==bob")]
    [InlineData("set local search_path to default", "search_path ?")]
    [InlineData("set search_path to a", "")]
    [InlineData("set transaction read only", "")]
    [InlineData("select set_config('search_path', 'a, b', true)", "search_path =a, b")]
    [InlineData("select pg_catalog.set_config('role'::text, $1::text, true) as x", "role $1")]
    [InlineData("select set_config($12, $3, true), set_config('a.b', '', true)", "$12 $3, a.b =")]
    [InlineData("select set_config('role', 'a', false)", "")]
    [InlineData("select set_config('role', 'a' || $1, true)", "role ?")]
    [InlineData("select set_config('role', lower('a'), true)", "role ?")]
    [InlineData("select set_config('role', 'a', true) where $1", "role ?")]
    [InlineData("select case when $1 then set_config('role', 'a', true) end", "role ?")]
    [InlineData("begin; set local role a; commit", "Begin, role ==a, End")]
    [InlineData("start transaction; rollback to savepoint a; rollback", "Begin, Unknown, End")]
    [InlineData("savepoint a", "")]
    [InlineData("select 'set local role a'", "")]
    [InlineData("set local", "")]
    [InlineData("select set_config(", "? ?")]
    public void Settings_for_one_transaction_are_recognised(string sql, string expected)
    {
        List<LocalChange> changes = [];
        LocalChanges.Read(Encoding.UTF8.GetBytes(sql), changes);

        Assert.Equal(expected, string.Join(", ", changes.Select(Text)));
    }

    private static string Text(LocalChange change) =>
        change.Kind == LocalChangeKind.Set
            ? $"{Text(change.Name, "")} {Text(change.Value, "=")}"
            : change.Kind.ToString();

    private static string Text(LocalValue value, string sign) =>
        value.Text is { } text ? sign + text
        : value.Parameter > 0 ? $"${value.Parameter}"
        : "?";
}
