using System.Globalization;
using System.Net;
using Dcp.SystemTests.Differential;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Tenants;

/// <summary>A client of <see cref="CheckedLoadTests"/>, which knows the right response to each request.</summary>
internal sealed class LoadClient(IPEndPoint address, string database, int number, int seed) : IDisposable
{
    private const string PlaceSql = "select public.place($1, $2)";

    private const string InvoiceSql =
        "insert into public.invoices select coalesce(max(n), 0) + 1 from public.invoices returning n";

    private const int HistoryLength = 15;

    private readonly Random _random = new(seed);

    /// <summary>The names of this connection's prepared statements, by their texts.</summary>
    private readonly Dictionary<string, string> _statementNames = [];

    /// <summary>The last requests with their results, for a report.</summary>
    private readonly Queue<string> _history = [];

    private BlockingClient? _connection;
    private string _login = "";
    private string _tenant = "";
    private int _loginCount;
    private int _orderCount;

    /// <summary>The committed orders, as <see cref="LoadSchema.OrdersSql"/> lists them.</summary>
    internal List<string> AcknowledgedOrders { get; } = [];

    internal List<string> Invoices { get; } = [];

    internal List<string> WrongResponses { get; } = [];

    /// <summary>The requests that led up to the first wrong response. Null if there was none.</summary>
    internal string? FirstFault { get; private set; }

    internal int RequestCount { get; private set; }

    private string Owner => $"{_tenant}/{_tenant}";

    /// <summary>Runs one transaction, or one change of the session.</summary>
    internal void RunStep()
    {
        // A third of the clients stay connected through all events.
        if (number % 3 > 0 && _random.Next(100) == 0)
            Connect();

        var step = Pick<Action>(
            Read,
            Read,
            ReadPlainTable,
            ReadDefault,
            Order,
            Order,
            Fail,
            Fail,
            Fail,
            OrderSeveral,
            Invoice,
            ChangeSession
        );
        step();
    }

    public void Dispose() => _connection?.Dispose();

    internal void Connect()
    {
        _loginCount++;
        _connection?.Dispose();
        _statementNames.Clear();
        _tenant = Pick(LoadSchema.Tenants);
        KeyValuePair<string, string>[] startup =
            _random.Next(2) == 0 ? [new("options", $"-c app.tenant={_tenant} -c search_path={_tenant}")] : [];
        _connection = new(address, database, Users.Trust, startup);
        Assert.True(_connection.IsOpen, string.Join('\n', _connection.LoginResponse));
        _login = $"logged in after request {RequestCount} {string.Concat(startup)}";
        if (startup is [])
            SwitchTenant();

        _connection.Execute("prepare own as select tenant || '/' || place from home");
    }

    private void Read() =>
        Expect(Owner, Pick("select tenant || '/' || place from home", "select public.whose()", "execute own"));

    /// <summary>Only such reads share a packet. Several in a row meet those of other clients in the queue.</summary>
    private void ReadPlainTable()
    {
        for (var i = 0; i < 8; i++)
        {
            var (token, divisor) = ($"{number}-{RequestCount}", Pick("1", "1", "1", "0"));
            var expected = divisor == "0" ? "error 22012" : $"{token} {_tenant} 1";
            Expect(expected, "select $1 || ' ' || place || ' ' || 1 / $2::int from address", token, divisor);
        }
    }

    /// <summary>Timing decides which defaults a login gets while they keep changing (a documented limit).</summary>
    private void ReadDefault()
    {
        if (_loginCount == 1)
            Expect(LoadSchema.FirstWorkMem, "show work_mem");
    }

    private void Order() => AcknowledgedOrders.Add(Place());

    /// <summary>A call fails at its Parse, Bind, Execute or commit, and must leave no order.</summary>
    private void Fail()
    {
        var (expected, kind) = Pick(("42703", "missing"), ("22012", "1 / 0"), ("P0001", "0"), ("23503", "2"));
        var sql = $"select public.place($1, {kind})";
        var actual = Send(sql, [NextOrderId()], mayPrepare: kind != "missing");

        // Whether the row precedes the commit's error depends on the protocol.
        Check($"error {expected}", actual.Replace($"{Owner} ", "", StringComparison.Ordinal), sql);
    }

    private void OrderSeveral()
    {
        Expect("", "begin");
        List<string> orders = [Place()];
        if (_random.Next(3) == 0)
        {
            Expect("", "savepoint s");
            Place();
            Expect("error P0001", PlaceSql, NextOrderId(), "0");
            Expect("", "rollback to s");
        }

        Read();
        orders.Add(Place());
        var commits = _random.Next(4) > 0;
        Expect("", commits ? "commit" : "rollback");
        AcknowledgedOrders.AddRange(commits ? orders : []);
    }

    /// <summary>The number is unique only if the transaction takes its snapshot after its lock.</summary>
    private void Invoice()
    {
        Expect("", "begin");
        Expect("", "set transaction isolation level repeatable read");
        Expect("", "lock public.invoices");
        var result = Send(InvoiceSql, []);
        if (int.TryParse(result, CultureInfo.InvariantCulture, out _))
            Invoices.Add(result);
        else
            Check("a number", result, InvoiceSql);

        Expect("", "commit");
    }

    private void ChangeSession()
    {
        if (_random.Next(2) == 0)
            Expect("", $"set enable_seqscan = {Pick("on", "on", "off")}");
        else
            SwitchTenant();
    }

    private void SwitchTenant()
    {
        _tenant = Pick(LoadSchema.Tenants);
        if (_random.Next(2) == 0)
        {
            Expect("", "select public.enter($1)", _tenant);
            return;
        }

        Expect("", $"set app.tenant = {_tenant}");
        Expect("", $"set search_path = {_tenant}");
    }

    /// <summary>Returns the order as it must be stored if its transaction commits.</summary>
    private string Place()
    {
        var id = NextOrderId();
        Expect(Owner, PlaceSql, id, "1");
        return $"{id} {Owner}";
    }

    private string NextOrderId() => $"{number}-{++_orderCount}";

    private void Expect(string expected, string sql, params string[] values) => Check(expected, Send(sql, values), sql);

    private void Check(string expected, string actual, string sql)
    {
        if (actual == expected)
            return;

        WrongResponses.Add($"client {number}, request {RequestCount}, {sql}: '{actual}' instead of '{expected}'");
        FirstFault ??= Explain(WrongResponses[^1]);
    }

    private string Explain(string fault) => string.Join("\n    ", [fault, _login, .. _history]);

    /// <summary>Sends a statement in any of the three protocols, and returns its values and SQLSTATEs.</summary>
    private string Send(string sql, string[] values, bool mayPrepare = true)
    {
        RequestCount++;
        Statement statement = new(sql) { ParameterValues = values };
        var message = _random.Next(mayPrepare ? 3 : 2) switch
        {
            0 => new Message.Query(
                values
                    .Index()
                    .Aggregate(sql, (text, one) =>
                        text.Replace($"${one.Index + 1}", $"'{one.Item}'", StringComparison.Ordinal)
                    )
            ),
            1 => new Message.Run("", statement),
            _ => AsPrepared(statement),
        };
        _connection!.Send(new Pipeline(message).ToBytes());
        var response = _connection.Receive(1);
        var result = string.Join(' ', response.Select(Summarize).OfType<string>());
        _history.Enqueue($"{statement} as {message.GetType().Name}: {result}");
        if (_history.Count > HistoryLength)
            _history.Dequeue();

        if (!_connection.IsOpen)
            Assert.Fail(Explain($"client {number} has lost its connection: {response[^1]}"));

        return result;

        static string? Summarize(string line) =>
            line[0] switch
            {
                'D' => line[3..^1],
                'E' or 'N' => $"error {Array.Find(line.Split('|'), field => field is ['C', ..])![1..]}",
                _ => null,
            };
    }

    private Message AsPrepared(Statement statement) =>
        _statementNames.TryAdd(statement.Sql, $"s{_statementNames.Count}")
            ? new Message.Run(_statementNames[statement.Sql], statement)
            : new Message.Execute(_statementNames[statement.Sql], statement);

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];
}
