using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;
using Dcp.Simulation;
using Dcp.Tests.Simulation;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.Targets;

public sealed class TargetSetTests : IAsyncDisposable
{
    private readonly MemoryTransport _network = new();

    [Fact]
    public void Only_the_first_backup_is_used_when_no_regular_target_is_up()
    {
        var set = Create(
            Entry("a"),
            Entry("b"),
            Entry("x") with
            {
                IsBackup = true,
            },
            Entry("y") with
            {
                IsBackup = true,
            }
        );
        Assert.Equal("a b a", SelectNames(set, 3));
        set.TrySetAdmin("a", AdminState.Maint, null);
        set.TrySetAdmin("b", AdminState.Drain, null);
        Assert.Equal("x x", SelectNames(set, 2));
        set.Configure(set.Balance, [.. set.Members.Select(target => target.Entry)], allBackups: true);
        Assert.Equal("x y", string.Join(' ', SelectNames(set, 2).Split(' ').Order()));
        set.TrySetAdmin("b", AdminState.Ready, null);
        Assert.Equal("b b", SelectNames(set, 2));
    }

    [Fact]
    public void A_full_set_reports_it_and_does_not_overflow_to_backups()
    {
        var set = Create(Entry("a") with { MaxConn = 1 }, Entry("x") with { IsBackup = true });
        var first = set.Acquire(default, out _)!;

        Assert.Null(set.Acquire(default, out var isFull));
        Assert.True(isFull);
        first.Release();
        Assert.NotNull(set.Acquire(default, out _));
    }

    [Fact]
    public void A_target_that_failed_is_skipped_and_comes_last_for_others()
    {
        var set = Create(Entry("a"), Entry("b"));
        var a = set.Members[0];
        set.OnConnectFailed(a, "refused");

        Assert.Equal("b b b", SelectNames(set, 3));
        Assert.Null(set.Acquire(new BalanceRequest(TriedTargets: set.Members), out var isFull));
        Assert.False(isFull);
        Assert.Equal("a", set.Acquire(new BalanceRequest(TriedTargets: [set.Members[1]]), out _)!.Name);
        _network.Advance(TimeSpan.FromSeconds(1));
        Assert.Contains("a", SelectNames(set, 2), StringComparison.Ordinal);
    }

    [Fact]
    public void Weight_0_gets_nothing_and_a_weight_given_at_run_time_counts()
    {
        var set = Create(Entry("a"), Entry("b") with { Weight = 0 });
        Assert.Equal("a a", SelectNames(set, 2));
        Assert.True(set.TrySetAdmin("b", null, _ => 3));
        Assert.False(set.TrySetAdmin("c", null, _ => 3));

        Assert.Equal(3, SelectNames(set, 4).Count(c => c == 'b'));
    }

    [Fact]
    public void Slow_start_lets_a_target_that_came_back_grow_into_its_share()
    {
        var set = Create(Entry("a") with { SlowStart = TimeSpan.FromSeconds(10) }, Entry("b"));
        set.TrySetAdmin("a", AdminState.Maint, null);
        set.TrySetAdmin("a", AdminState.Ready, null);
        var early = SelectNames(set, 20).Count(c => c == 'a');
        _network.Advance(TimeSpan.FromSeconds(5));
        var half = SelectNames(set, 30).Count(c => c == 'a');
        _network.Advance(TimeSpan.FromSeconds(5));
        var full = SelectNames(set, 20).Count(c => c == 'a');

        Assert.True(early <= 1 && half is >= 8 and <= 12 && full is >= 9 and <= 11, $"{early} {half} {full}");
    }

    [Fact]
    public void A_role_that_is_known_to_be_wrong_comes_last()
    {
        var set = Create(Entry("a"), Entry("b"), Entry("c"));
        set.UpdateHostInfo(set.Members[0], new HostInfo(new TargetRole(InRecovery: true, ReadOnly: false)));
        set.UpdateHostInfo(set.Members[1], new HostInfo(new TargetRole(InRecovery: false, ReadOnly: false)));

        Assert.DoesNotContain("a", SelectNames(set, 6, SessionAttrs.ReadWrite), StringComparison.Ordinal);
        Assert.Equal(
            "a",
            set.Acquire(
                new BalanceRequest(RequiredRole: SessionAttrs.Primary, TriedTargets: [set.Members[1], set.Members[2]]),
                out _
            )!.Name
        );
        Assert.DoesNotContain("b", SelectNames(set, 6, SessionAttrs.PreferStandby), StringComparison.Ordinal);
    }

    [Fact]
    public void A_reload_keeps_what_is_known_of_targets_that_stay()
    {
        var set = Create(Entry("a"), Entry("b"));
        var a = set.Acquire(default, out _)!;
        set.TrySetAdmin("b", AdminState.Drain, null);
        set.Configure(
            new BalanceChoice(BalanceKind.LeastConn),
            [Entry("b") with { Weight = 5 }, Entry("a"), Entry("c")],
            allBackups: false
        );

        Assert.Equal(["b", "a", "c"], set.Members.Select(target => target.Name));
        Assert.Same(a, set.Members[1]);
        Assert.Equal((AdminState.Drain, 5), (set.Members[0].Admin, set.Members[0].Entry.Weight));
        Assert.Equal("c", SelectNames(set, 1));
    }

    [Fact]
    public void Every_address_of_a_name_is_used_and_names_are_looked_up_again()
    {
        string[] addresses = ["10.1.0.1", "10.1.0.2"];
        Resolver resolver = new(
            _network.Clock,
            () => TimeSpan.FromSeconds(15),
            _ => Task.FromResult(addresses.Select(System.Net.IPAddress.Parse).ToArray())
        );
        var set = Create(resolver, Entry("a") with { Target = new Target("db.example.org", 5432) });
        Assert.True(set.RefreshAsync().IsCompletedSuccessfully);
        Assert.Equal(["10.1.0.1:5432", "10.1.0.2:5432"], GetEndPoints(set));

        addresses = ["10.1.0.2", "10.1.0.3"];
        _network.Advance(TimeSpan.FromSeconds(16));
        _ = set.RefreshAsync();
        Assert.Equal(["10.1.0.2:5432", "10.1.0.3:5432"], GetEndPoints(set));

        addresses = [];
        _network.Advance(TimeSpan.FromSeconds(16));
        _ = set.RefreshAsync();
        Assert.Equal(["10.1.0.2:5432", "10.1.0.3:5432"], GetEndPoints(set));

        static string[] GetEndPoints(TargetSet set) =>
            [
                .. Enumerable
                    .Range(0, 4)
                    .Select(_ => set.Acquire(default, out var _)!.EndPoint!.ToString()!)
                    .Distinct()
                    .Order(),
            ];
    }

    [Fact]
    public void What_an_operator_has_set_also_applies_to_a_names_new_address()
    {
        var address = "10.1.0.1";
        Resolver resolver = new(
            _network.Clock,
            () => TimeSpan.FromSeconds(15),
            _ => Task.FromResult<System.Net.IPAddress[]>([System.Net.IPAddress.Parse(address)])
        );
        var set = Create(resolver, Entry("a") with { Target = new Target("db.example.org", 5432) });
        _ = set.RefreshAsync();
        set.TrySetAdmin("a", AdminState.Maint, _ => 5);

        address = "10.1.0.2";
        _network.Advance(TimeSpan.FromSeconds(16));
        _ = set.RefreshAsync();

        var target = Assert.Single(set.Members);
        Assert.Equal(
            ("10.1.0.2:5432", AdminState.Maint, 5.0),
            ($"{target.EndPoint}", target.Admin, target.WeightOverride)
        );
    }

    [Fact]
    public async Task A_new_connection_waits_for_the_new_address_and_the_old_one_is_left()
    {
        TaskCompletionSource<System.Net.IPAddress[]> response = new();
        response.SetResult([System.Net.IPAddress.Parse("10.1.0.1")]);
        List<string> removed = [];
        Resolver resolver = new(_network.Clock, () => TimeSpan.FromSeconds(15), _ => response.Task);
        var set = Create(
            resolver,
            target => removed.Add($"{target.EndPoint}"),
            Entry("a") with
            {
                Target = new Target("db.example.org", 5432),
            }
        );
        await set.RefreshAsync();
        _network.Advance(TimeSpan.FromSeconds(16));
        response = new TaskCompletionSource<System.Net.IPAddress[]>();

        var refresh = set.RefreshAsync();
        Assert.False(refresh.IsCompleted);
        response.SetResult([System.Net.IPAddress.Parse("10.1.0.2")]);
        await refresh;

        Assert.Equal("10.1.0.2:5432", $"{set.Acquire(default, out _)!.EndPoint}");
        _network.Run();
        Assert.Equal(["10.1.0.1:5432"], removed);
    }

    [Fact]
    public async Task The_old_address_stays_in_use_while_the_name_server_is_silent()
    {
        var response = Task.FromResult<System.Net.IPAddress[]>([System.Net.IPAddress.Parse("10.1.0.1")]);
        Resolver resolver = new(_network.Clock, () => TimeSpan.FromSeconds(15), _ => response);
        var set = Create(resolver, Entry("a") with { Target = new Target("db.example.org", 5432) });
        await set.RefreshAsync();
        _network.Advance(TimeSpan.FromSeconds(16));
        response = new TaskCompletionSource<System.Net.IPAddress[]>().Task;

        var refresh = set.RefreshAsync();
        _network.Advance(TimeSpan.FromSeconds(3));
        await refresh;

        Assert.Equal("10.1.0.1:5432", $"{set.Acquire(default, out _)!.EndPoint}");
    }

    public ValueTask DisposeAsync() => _network.DisposeAsync();

    private static TargetEntry Entry(string name) =>
        new() { Name = name, Target = new Target($"10.0.0.{name[0] - 'a' + 1}", 5432) };

    private static string SelectNames(TargetSet set, int count, SessionAttrs attrs = SessionAttrs.Any) =>
        string.Join(
            ' ',
            Enumerable
                .Range(0, count)
                .Select(_ =>
                {
                    var target = set.Acquire(new BalanceRequest(RequiredRole: attrs), out var _)!;
                    target.Release();
                    return target.Name;
                })
        );

    private TargetSet Create(params TargetEntry[] entries) =>
        Create(new Resolver(_network.Clock, () => TimeSpan.FromSeconds(15)), entries);

    private TargetSet Create(Resolver resolver, params TargetEntry[] entries) => Create(resolver, _ => { }, entries);

    private TargetSet Create(Resolver resolver, Action<TargetState> onAddressRemoved, params TargetEntry[] entries)
    {
        PoolerLog log = new(new LogLines(), () => new LogSwitches(true, true, true));
        TargetServices services = new(_network.Reactors, resolver, log, _ => new CheckAccess(
            ServerCredentials.None("dcp"),
            "dcp"
        ))
        {
            OnAddressRemoved = onAddressRemoved,
        };
        return new TargetSet("app", services, BalanceChoice.RoundRobin, entries, new Random(1));
    }
}
