using System.Text;
using Dcp.Server.Pools;
using Dcp.Tests.Simulation.Scripted;

namespace Dcp.Tests.Simulation.Aging;

/// <summary>A pooler through which names pass that never return, and the checks that a new name still works.</summary>
internal sealed class AgingPooler : IAsyncDisposable
{
    private static readonly ScriptedFunction s_dynamicSql = new("run", "begin execute sql; end");

    private readonly SimClient _client;
    private int _lastNumber = 1_000_000;

    internal AgingPooler()
    {
        World.Database.LoginBehaviour = LoginBehaviour.Warning;
        _client = World.Login();
        SetFunctions([]);
    }

    internal World World { get; } =
        World.Start(
            """
            default_pool_size = 1
            server_idle_timeout = 2
            pool_idle_timeout = 2
            auth_user = bob
            auth_query = secret $1
            log_connections = 0
            log_disconnections = 0
            """
        );

    private Database Database => World.Pools.Registry.Find("app")!;

    internal void PassTenants(int count)
    {
        foreach (var name in CreateNames(count))
            World.Login(parameters: [("search_path", name), ("application_name", name)]).Terminate();
    }

    internal void PassUsers(int count)
    {
        foreach (var name in CreateNames(count))
            LogInOnce(name);
    }

    /// <summary>Creates functions that each name a setting of their own, and drops them.</summary>
    internal void PassFunctions(int count, bool onlyRead)
    {
        SetFunctions([.. CreateNames(count).Select(name => onlyRead ? CreateReader(name) : CreateSetter(name))]);
        SetFunctions([]);
    }

    /// <summary>Each client has a new custom setting, 3 new texts, 50 new values and 50 new unknown calls.</summary>
    internal void PassClients(int count)
    {
        foreach (var name in CreateNames(count))
        {
            var client = World.Login();
            foreach (var value in CreateNames(49))
                client.Execute($"set search_path = '{value}'");
            client.Execute($"echo {name}");
            client.Execute($"set app.{name} = 1");
            Assert.Null(client.ExecuteExtended($"echo {string.Join("(1) ", CreateNames(50))}(1)").Error);
            client.Terminate();
        }

        World.Database.Queries.Clear();
        World.Database.ExecutedStatements.Clear();
    }

    /// <summary>The scripted database has no sequences or standbys, so this fills their tables itself.</summary>
    internal void PassGuesses(int writeCount, int readCount)
    {
        var history = World.PoolStats().Pool.Sequences.History;
        for (var i = 0; i < writeCount; i++)
            history.Record(++_lastNumber, Advanced.Some);
        foreach (var name in CreateNames(readCount))
            ReadStandbys.GetOrCreate(Database, World.Pools).RejectedReads.Add(Encoding.ASCII.GetBytes($"table {name}"));
    }

    /// <summary>Runs transactions that leave the catalog alone. A restore makes the count negative.</summary>
    internal void PassTransactions(long count)
    {
        World.Database.Schema.WriteCount += count;
        AwaitCatalogCheck();
    }

    internal void AssertNewTenantLogsInWhilePoolIsBusy()
    {
        var tenant = ("search_path", CreateName());
        World.Login(parameters: tenant).Terminate();
        _client.Execute("begin; echo report");
        World.Login(parameters: tenant).Terminate();
        _client.Execute("commit");
    }

    internal void AssertFirstCallerKeepsNewSetting()
    {
        var name = CreateName();
        World.Database.Schema.Functions = [s_dynamicSql, CreateSetter(name)];
        AssertSettingIsQueried($"echo {name}(1)", name);
    }

    internal void AssertDynamicSqlKeepsNewSetting()
    {
        var name = CreateName();
        SetFunctions([CreateReader(name)]);
        AssertSettingIsQueried("echo run(1)", name);
    }

    internal void AssertNewUserIsServedAndForgotten()
    {
        var name = CreateName();
        LogInOnce(name);
        Assert.NotNull(Database.FindCachedSecret(name));
        World.AdvanceSeconds(20);
        Assert.Null(Database.FindCachedSecret(name));
        Assert.Equal(["alice"], World.Pools.Registry.Accounts.Select(account => account.Name));
    }

    public ValueTask DisposeAsync() => World.DisposeAsync();

    private static ScriptedFunction CreateSetter(string name) =>
        new(name, $"begin perform set_config('app.{name}', '1', false); end");

    private static ScriptedFunction CreateReader(string name) =>
        new(name, $"begin return current_setting('app.{name}'); end");

    /// <summary>The client is not pinned, and its state probe asks for the setting.</summary>
    private void AssertSettingIsQueried(string sql, string name)
    {
        World.Database.ExecutedStatements.Clear();
        Assert.Null(_client.Execute(sql).Error);
        Assert.Equal(0, World.PoolStats().ActiveCount);
        Assert.Contains(World.Database.ExecutedStatements, text =>
            text.Contains($"app.{name}", StringComparison.Ordinal)
        );
    }

    private void LogInOnce(string user)
    {
        World.Database.Secrets[user] = World.Password;
        var client = World.Login(user);
        Assert.Equal("in", client.Execute("echo in").Row);
        client.Terminate();
    }

    private void SetFunctions(ScriptedFunction[] functions)
    {
        World.Database.Schema.Functions = [s_dynamicSql, .. functions];
        AwaitCatalogCheck();
    }

    private void AwaitCatalogCheck()
    {
        World.AdvanceSeconds(10);
        _client.Execute("echo due");
    }

    private string CreateName() => $"n{++_lastNumber}x";

    private IEnumerable<string> CreateNames(int count) => Enumerable.Range(0, count).Select(_ => CreateName());
}
