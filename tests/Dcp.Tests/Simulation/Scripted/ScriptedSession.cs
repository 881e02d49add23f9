using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Dcp.Server.Session;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Scripted;

/// <summary>A backend's state without a SET: functions' effects, lastval, the seed, CockroachDB's migration.</summary>
internal sealed partial class ScriptedSession(ScriptedDatabase database)
{
    private readonly ScriptedCounters _counters = new(database.Schema);
    private string? _write;
    private string? _lastval;
    private long _randomState;

    /// <summary>The SQLSTATE with which the statement fails before it runs; null if it does not.</summary>
    internal string? GetError(ScriptedStatement statement) =>
        statement.Verb == "guard" && _write is not null ? "22012" : database.GetError?.Invoke(statement.Text);

    /// <summary>Ends the transaction of a read that may have written.</summary>
    internal void EndWrite(bool commits)
    {
        if (commits && _write is not null)
            database.Writes.Add(_write);
        _write = null;
    }

    /// <summary>Applies a statement's effects on this state. Returns its one row, or null if that is not all.</summary>
    internal string[]? Execute(ScriptedStatement statement, ScriptedParameters parameters)
    {
        switch (statement.Verb)
        {
            case "write":
                return [_write = statement.Argument(0)];
            case "rows" when statement.Arguments is [_, _, var token]:
                _write = token;
                return null;
            case "settings":
                return [Describe(parameters, name => !name.StartsWith("tcp_", StringComparison.Ordinal))];
            case "select" when statement.Text == ChangeCounters.Sql:
                return _counters.Read();
            case "select" when statement.Arguments is ["host"]:
                return [database.Defaults["cluster_name"]];
            case "select" when statement.Argument(0).Split('(', ')') is ["nextval", var value, ""]:
                return [_lastval = value];
            case "select" when LastvalRegex().Match(statement.Text) is { Success: true } call:
                return (call.Groups[1].Success ? call.Groups[1].Value : _lastval) is { } lastval ? [lastval] : null;
            case "select" when statement.Arguments is ["random()"]:
                return [Draw().ToString(CultureInfo.InvariantCulture)];
            case "select" when statement.Text.Contains("setseed(", StringComparison.Ordinal):
                return [.. SeedCallRegex().Matches(statement.Text).Select(CallSeedFunction)];
            case "set_config" when statement.Argument(0) == "seed":
                SetSeed(statement.Argument(1));
                return null;
            case "select" when statement.Text == SessionMigration.SerializeSql:
                var session = Encoding.UTF8.GetBytes($"{Describe(parameters, _ => true)} ");
                return [Convert.ToHexString(session), "app", parameters.CopyValues()["search_path"]];
            case "select" when DeserializeRegex().Match(statement.Text) is { Success: true } import:
                Import(parameters, Encoding.UTF8.GetString(Convert.FromHexString(import.Groups[1].Value)));
                return ["t"];
            case "echo" when statement.Argument(0).Split('(', ')') is [var name, var argument, ""]:
                if (Array.Find(database.Schema.Functions, function => function.Name == name) is { Sets: { } setting })
                    parameters.Set(setting, argument);
                return null;
            case "discard":
                if (statement.IsAll || statement.Argument(0) == "SEQUENCES")
                    _lastval = null;
                if (statement.IsAll || statement.Argument(0) == "TEMP")
                    parameters.DiscardTemporaryTables();
                return null;
            default:
                return null;
        }
    }

    /// <summary>The answer to dcp's DO block for the sequence values; null for other texts.</summary>
    internal ErrorFields? ReportSequences(string sql) =>
        sql.Contains("DO $$", StringComparison.Ordinal) && sql.Contains("lastval()", StringComparison.Ordinal)
            ? ErrorFields.Create("INFO", "00000", _lastval is null ? "0" : $"1 0={_lastval} 20000={_lastval}")
            : null;

    /// <summary>The generator of PostgreSQL 14.</summary>
    private double Draw() =>
        Math.ScaleB(_randomState = unchecked((_randomState * 0x5DEECE66D) + 11) & 0xFFFFFFFFFFFF, -48);

    private void SetSeed(string seed) =>
        _randomState = (long)(double.Parse(seed, CultureInfo.InvariantCulture) * 0x7FFFFFFFFFFF);

    private string CallSeedFunction(Match call)
    {
        if (!call.Groups[1].Success)
            return BitConverter.DoubleToUInt64Bits(Draw()).ToString("x16", CultureInfo.InvariantCulture);

        SetSeed(call.Groups[1].Value);
        return "";
    }

    private static void Import(ScriptedParameters parameters, string description)
    {
        parameters.ResetAll();
        foreach (var pair in description.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            parameters.Set(pair.Split('=')[0], pair.Split('=')[1]);
    }

    private string Describe(ScriptedParameters parameters, Func<string, bool> includes) =>
        string.Join(
            ' ',
            from setting in parameters.CopyValues()
            where includes(setting.Key) && setting.Value != database.Defaults.GetValueOrDefault(setting.Key, "")
            orderby setting.Key
            select $"{setting.Key}={setting.Value}"
        );

    /// <summary>A call of lastval, or the subquery with the value that dcp has put in its place.</summary>
    [GeneratedRegex(
        @"^select (?:(?:pg_catalog\.)?lastval\(\)|\(SELECT (?:.*? true THEN )?\D*(\d+).* AS lastval\))$",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex LastvalRegex();

    [GeneratedRegex(@"random\(\)|setseed\('?([-+.\dE]+)")]
    private static partial Regex SeedCallRegex();

    [GeneratedRegex(@"deserialize_session\(decode\('(\w+)'")]
    private static partial Regex DeserializeRegex();
}
