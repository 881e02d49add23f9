using System.Text;
using CsCheck;
using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class StatementTitleTests
{
    [Theory]
    [InlineData("select a, (select 1 from b) from public.users u join t on true", "SELECT public.users")]
    [InlineData("insert into \"Orders\" (a) select 1 from b", "INSERT Orders")]
    [InlineData("update only t set a = ?", "UPDATE t")]
    [InlineData("delete from t where a in (select 1 from b)", "DELETE t")]
    [InlineData("with x as (select 1 from a) update t set b = ?", "UPDATE t")]
    [InlineData("select extract(year from now())", "SELECT")]
    [InlineData("begin", "BEGIN")]
    [InlineData("create table t (a int)", "CREATE")]
    [InlineData("(unknown)", "")]
    [InlineData("", "")]
    public void A_title_consists_of_the_command_and_its_table(string sql, string title) =>
        Assert.Equal(title, $"{StatementTitle.Parse(Encoding.UTF8.GetBytes(sql))}");

    [Fact]
    public void Random_bytes_after_the_command_do_not_break_the_title() =>
        Gen
            .Byte.Array[0, 100]
            .Seeded()
            .Sample(bytes => StatementTitle.Parse([.. "select from "u8, .. bytes]).Command == "SELECT");
}
