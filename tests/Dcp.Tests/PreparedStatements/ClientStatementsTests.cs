using System.Text;
using Dcp.Server.PreparedStatements;
using Dcp.Server.Telemetry;

namespace Dcp.Tests.PreparedStatements;

public sealed class ClientStatementsTests
{
    private readonly StatementTable _table = new();
    private readonly MemoryBudget _memory = new([]);
    private readonly StatementStore _store;
    private readonly ClientStatements _statements;

    public ClientStatementsTests()
    {
        _store = new StatementStore(_memory);
        _statements = new ClientStatements(1, _store);
    }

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

    [Theory]
    [InlineData("S_{1}")] // pgjdbc
    [InlineData("pdo_stmt_{1:x8}")]
    [InlineData("dbdpg_p{0}_{1}")] // DBD::Pg has other names in each process.
    [InlineData("stmtcache_{1:x48}")] // pgx
    public void A_further_client_costs_at_most_48_bytes_for_each_name(string nameFormat)
    {
        Arrive(12345);
        var before = _memory.UsedBytes;
        Arrive(12346);

        Assert.InRange(_memory.UsedBytes - before, 1, 100 * 48);
        Assert.Equal(100, _store.Count);

        void Arrive(int id)
        {
            ClientStatements client = new(id, _store);
            for (var i = 0; i < 100; i++)
            {
                Add(string.Format(null, nameFormat, id, i), $"select {i}", client).ParameterTypes = [0, 0];
                client.OnLeaseEnded(hasPendingRequests: false);
            }
        }
    }

    [Fact]
    public void Using_packed_statements_allocates_nothing()
    {
        OptimizedBuild.Require();
        byte[][] names = [.. Enumerable.Range(0, 10).Select(i => Add($"s{i}", $"select {i}").Name.ToArray())];
        UseAll();
        UseAll();
        var before = GC.GetAllocatedBytesForCurrentThread();
        UseAll();

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());

        void UseAll()
        {
            foreach (var name in names)
                _statements.Find(name)!.MinParseTick++;
            _statements.OnLeaseEnded(hasPendingRequests: false);
        }
    }

    [Fact]
    public void A_statement_of_an_unanswered_request_is_not_reused_for_another_client()
    {
        var pending = Add("s", "select 1");
        _statements.OnLeaseEnded(hasPendingRequests: true);
        _statements.OnLeaseEnded(hasPendingRequests: false);

        Assert.NotSame(pending, Add("s", "select 2", new ClientStatements(2, _store)));
        _statements.End();
        Assert.False(_statements.Add(pending));
    }

    [Fact]
    public void Clients_that_share_a_store_behave_like_separate_dictionaries()
    {
        Random random = new(1);
        ClientStatements[] clients = [_statements, new(2, _store), new(3, _store)];
        Dictionary<string, (Statement, long, long)>[] models =
        [
            [],
            [],
            [],
        ];
        for (var step = 0; step < 50_000; step++)
        {
            var (index, number, action) = (random.Next(clients.Length), random.Next(150), random.Next(1000));
            var (client, model, name) = (clients[index], models[index], $"{number}".PadRight(2 * number, 'n'));
            var found = client.Find(Encoding.UTF8.GetBytes(name));
            Assert.Equal(model.GetValueOrDefault(name), found is null ? default : GetValues(found));
            found ??= Add(name, $"select {random.Next(50)}", client);
            if (action % 3 == 0)
                (found.ShapeHash, found.MinParseTick) = (random.Next(3), step);
            model[name] = GetValues(found);
            if (action < 300 && model.Remove(name))
                client.Remove(found);
            if (action > 950)
                client.OnLeaseEnded(hasPendingRequests: false);
            if (action != 999)
                continue;
            Assert.Equal(model, client.All.ToDictionary(one => Encoding.UTF8.GetString(one.Name), GetValues));
            client.Clear();
            model.Clear();
        }

        Array.ForEach(clients, client => client.End());
        Assert.Equal((0, 0), (_store.Count, _memory.UsedBytes));

        static (Statement, long, long) GetValues(ClientStatement one) =>
            (one.Statement, one.ShapeHash, one.MinParseTick);
    }

    [Fact]
    public void Only_a_few_idle_clients_keep_their_last_statement_unpacked()
    {
        ClientStatements[] clients = [.. Enumerable.Range(2, 1000).Select(id => new ClientStatements(id, _store))];
        foreach (var client in clients)
        {
            Add("s", "select 1", client);
            client.OnLeaseEnded(hasPendingRequests: false);
            Assert.NotNull(client.Find("s"u8));
            client.OnLeaseEnded(hasPendingRequests: false);
        }

        Assert.Equal(256, _store.UnpackedClientCount);
        Array.ForEach(clients, client => client.End());
        Assert.Equal(0, _store.UnpackedClientCount);
    }

    private ClientStatement Add(string name, string sql, ClientStatements? client = null)
    {
        client ??= _statements;
        var statement = client.Create(
            Encoding.UTF8.GetBytes(name),
            _table.Intern(Encoding.UTF8.GetBytes($"{sql}\0\0\0"), null)
        );
        Assert.True(client.Add(statement));
        return statement;
    }
}
