using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Clients;

/// <summary>psqlODBC sends SAVEPOINT, DEALLOCATE and RELEASE in one query, and then reuses the name.</summary>
public sealed class OdbcTests(PostgresFixture postgres)
{
    private const string PythonScript = """
        import sys, pyodbc
        with pyodbc.connect(sys.argv[1], autocommit=sys.argv[2] == "True") as c:
            cursor = c.cursor()
            cursor.execute("create table t(a int, b text)")
            for i in range(30):
                cursor.execute("insert into t values (?, ?)", 2 * i, "new")
                cursor.execute("update t set b = ? where a = ?", "changed", 2 * i)
                cursor.execute("insert into t values (?, ?)", 2 * i + 1, "new")
                assert cursor.execute("select b from t where a = ?", 2 * i).fetchval() == "changed"
                c.commit()
            print(cursor.execute("select count(*) from t").fetchval())
        """;

    [Theory]
    [InlineData("", false)]
    [InlineData("UseDeclareFetch=1", false)]
    [InlineData("UseDeclareFetch=1", true)]
    public async Task Transactions_with_parameters_work(string options, bool isAutocommit)
    {
        Prerequisites.RequirePackages("python3-pyodbc", "odbc-postgresql");
        await using var pooler = await DriverTestPooler.StartAsync(postgres);
        var source =
            $"Driver=PostgreSQL Unicode;Server=127.0.0.1;Port={pooler.Port};Database={pooler.Database};"
            + $"Uid={Users.Scram};Pwd={{{Users.Password}}};CommLog=0;{options}";

        var result = await Tool.RunAsync("/usr/bin/python3", ["-", source, $"{isAutocommit}"], input: PythonScript);

        Assert.True(result.ExitCode == 0, $"{result.Error}\n{pooler.Log}");
        Assert.Equal("60", result.Output.Trim());
    }
}
