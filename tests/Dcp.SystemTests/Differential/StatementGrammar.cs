namespace Dcp.SystemTests.Differential;

/// <summary>Random statements of a theme.</summary>
internal sealed class StatementGrammar(Random random, Theme theme, Profile profile)
{
    /// <summary>A name for a protocol-level statement.</summary>
    internal string StatementName() => Any("s1", "s2");

    internal Statement Next()
    {
        (Features Needs, int Weight, Func<Statement> Make)[] all =
        [
            (Features.None, 6, Change),
            (Features.None, 4, Read),
            (Features.Transactions, 7, Transaction),
            (Features.Errors, 2, Error),
            (Features.Functions, 4, Function),
            (Features.Procedures, 2, Procedure),
            (Features.Resets, 2, Reset),
            (Features.Copy, 2, Copy),
            (Features.SqlPrepare, 5, SqlPrepare),
            (Features.Pins, 5, Pin),
            (Features.SchemaChanges, 2, SchemaChange),
            (Features.Conflicts, 1, () => "select public.conflict()"),
        ];
        var possible = Array.FindAll(all, family => family.Needs == Features.None || theme.Has(family.Needs));
        var lot = random.Next(possible.Sum(family => family.Weight));
        return possible.First(family => (lot -= family.Weight) < 0).Make();
    }

    /// <summary>A query whose result depends on the session.</summary>
    internal Statement Read() =>
        random.Next(4) switch
        {
            0 when theme.Settings.Contains(Setting.SearchPath) || theme.Has(Features.Pins) => "select * from item",
            0 or 1 when theme.Has(Features.Constants) => Any(
                "select extract(epoch from timestamptz '2024-03-01 00:00')",
                "select to_char(date '01/02/03', 'YYYY-MM-DD')"
            ),
            1 => $"select {Any(theme.Settings).Read}",
            _ => theme.Look,
        };

    private Statement Change()
    {
        var (name, value) = Assignment();
        var literal = Text.Literal(value);
        var isLocal = Any("false", "false", "true");
        var lot = random.Next(12);

        // After another client's temporary table, no function can set temp_buffers, and set_config is one.
        return (lot is >= 5 and <= 8 && name == Setting.TempBuffers.Name ? 9 : lot) switch
        {
            0 or 1 => $"set local {name} = {literal}",
            2 => $"SET SESSION {name} TO {literal}",
            3 => Resetting($"reset {name}"),
            4 => Resetting(Any($"set {name} to default", $"set local {name} to default")),
            5 or 6 => $"select set_config('{name}', {literal}, {isLocal})",
            7 => new("select set_config($1, $2, $3)") { Values = [name, value, isLocal] },
            8 => new($"select set_config('{name}', $1, {isLocal})") { Values = [value] },
            _ => $"set {name} = {literal}",
        };
    }

    private Statement Transaction() =>
        Any(
            "begin",
            "begin",
            "begin",
            "begin",
            "commit",
            "commit",
            "rollback",
            "rollback",
            "savepoint here",
            "rollback to here",
            Any("release here", "begin read only", profile.Cockroach is null ? "commit and chain" : "commit")
        );

    private Statement Error() =>
        Any("select 1 / 0", "select 1 / (random() * 0)::int", "insert into public.doomed values (1)", "selec");

    private Statement Function()
    {
        var setting = Any(theme.Settings);
        var (name, id, value) = (setting.Name, setting.Id, Text.Literal(Any(setting.Values)));

        // In session pooling, a function's RESET does not restore a startup parameter.
        var mayReset = !profile.IsSessionPooling || !theme.Has(Features.Startup);
        return random.Next(setting == Setting.SessionUser ? 4 : 13) switch
        {
            0 => $"do $$ begin perform set_config('{name}', {value}, {Any("false", "true")}); end $$",
            1 => $"select public.set_any('{name}', {value})",
            2 => $"select public.run($$set {name} = {value}$$)",
            3 => $"select set_config('{name}', {value}, false) where random() < 0",
            4 or 5 when mayReset => Resetting($"select public.reset_{id}()"),
            6 => $"select public.try_{id}({value})",
            7 => $"select public.within_{id}({value})",
            8 when mayReset && profile.Cockroach is null => Resetting(
                $"select set_config('{name}', null, false) is null"
            ),
            9 when setting == Setting.Tenant => "insert into public.stamped values (1)",
            9 or 10 when theme.Settings.Contains(Setting.Privileged) => "select public.without_triggers()",
            10 when mayReset && theme.Has(Features.Resets) => Resetting("select public.reset_all()"),
            _ => $"select public.set_{id}({value})",
        };
    }

    private Statement Procedure()
    {
        var setting = Any(theme.Settings);
        return setting == Setting.SessionUser || random.Next(3) > 0
            ? Any("call public.undo()", "call public.keep()", "do $$ begin rollback; end $$")
            : $"call public.commit_{setting.Id}({Text.Literal(Any(setting.Values))})";
    }

    private Statement Reset() =>
        Resetting(Any("reset all", "RESET ALL", "DISCARD ALL", "reset role", "SET SESSION AUTHORIZATION DEFAULT"));

    private Statement Copy() =>
        random.Next(5) == 0
            ? $"copy ({theme.Look}) to stdout"
            : new Statement("copy public.log from stdin")
            {
                CopyData = Any("1\n", "not a number\n", "not a number\n", ""),
            };

    private Statement SqlPrepare() =>
        random.Next(8) switch
        {
            0 or 1 => $"prepare {SqlName()} as {Read().Sql}",
            2 when Assignment() is var (name, value) =>
                $"prepare {SqlName()} as select set_config('{name}', {Text.Literal(value)}, false)",
            3 => Any("deallocate all", $"deallocate {SqlName()}", $"deallocate {SqlName()}"),
            _ => $"execute {SqlName()}",
        };

    private string SqlName() => theme.Has(Features.SharedNames) ? StatementName() : Any("p1", "p2");

    // Shared locks, so that no client waits for another.
    private Statement Pin() =>
        Any(
            "create temp table item as select 'temporary' as place",
            "create temp table item on commit drop as select 'for a transaction' as place",
            Any("create temp table if not exists item(); drop table pg_temp.item", "discard temp"),
            "select pg_advisory_lock_shared(1)",
            Any("select pg_advisory_unlock_shared(1)", "select pg_advisory_unlock_all()"),
            $"declare held cursor with hold for select {Any(theme.Settings).Read}",
            Any("fetch held", "close held", "close all"),
            Any("listen news", "unlisten news", "unlisten *")
        );

    // The table exists, so that no client waits for another's lock.
    private static Statement SchemaChange() => "create table if not exists public.log(n int)";

    private (string Name, string Value) Assignment()
    {
        var setting = Any(theme.Settings);
        return (setting.Name, Any(setting.Values));
    }

    private static Statement Resetting(string sql) => new(sql) { Resets = true };

    private T Any<T>(params T[] choices) => choices[random.Next(choices.Length)];
}
