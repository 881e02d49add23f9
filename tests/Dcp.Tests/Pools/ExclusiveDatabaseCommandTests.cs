using System.Text;
using Dcp.Server.Pools;

namespace Dcp.Tests.Pools;

public sealed class ExclusiveDatabaseCommandTests
{
    [Theory]
    [InlineData("drop database a", "a")]
    [InlineData("DROP DATABASE IF EXISTS \"A b\" WITH (FORCE)", "A b")]
    [InlineData("create database a", "template1")]
    [InlineData("create database a owner template", "template1")]
    [InlineData("/* test */ create database a with template = b owner c", "b")]
    [InlineData("create database a template default", "template1")]
    [InlineData("alter database A rename to b", "a")]
    [InlineData("alter database a set tablespace b", "a")]
    [InlineData("alter database a set work_mem = 1", null)]
    [InlineData("alter table a rename to b", null)]
    [InlineData("drop database", null)]
    [InlineData("create table database(a int)", null)]
    [InlineData("select 'drop database a'", null)]
    [InlineData("", null)]
    public void The_database_that_a_command_needs_without_sessions_is_recognised(string sql, string? database) =>
        Assert.Equal(database, ExclusiveDatabaseCommand.ParseDatabaseName(Encoding.UTF8.GetBytes(sql)));
}
