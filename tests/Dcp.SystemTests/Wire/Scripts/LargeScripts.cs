using System.Globalization;
using static Dcp.SystemTests.Wire.Send;

namespace Dcp.SystemTests.Wire.Scripts;

/// <summary>Messages of eight megabytes in both directions, followed by further requests.</summary>
internal static class LargeScripts
{
    private const int MessageSize = 8 * 1024 * 1024;

    private static readonly string s_largeText = string.Concat(
        Enumerable.Range(0, MessageSize / 8).Select(n => n.ToString("x8", CultureInfo.InvariantCulture))
    );

    private static readonly string[] s_parameterValues = [.. Enumerable.Repeat("1", 20_000)];

    private static readonly string s_placeholders = string.Join(
        ',',
        Enumerable.Range(1, s_parameterValues.Length).Select(n => $"${n.ToString(CultureInfo.InvariantCulture)}::int")
    );

    internal static IReadOnlyDictionary<string, WireScript> All { get; } =
        new Dictionary<string, WireScript>
        {
            ["a long query and a long row"] = new(
                [Query($"select '{s_largeText}'"), Query("select 1"), Parse("", "select 2"), Bind(""), Execute, Sync],
                [Query($"select length('{s_largeText}'); selekt"), Query("select 3")],
                [Query($"select repeat('x', {MessageSize}), repeat('y', {MessageSize})"), Query("select 4")]
            )
            {
                Modes = WireScript.EveryMode,
            },
            ["a long statement without a name, run later"] = new(
                [Parse("", $"select $1, length('{s_largeText[..100_000]}')"), Sync],
                [Bind("", "one"), Execute, Sync],
                [Describe(""), Bind("", "two"), Execute, Sync],
                [Parse("", $"select length('{s_largeText[..50_000]}')"), Bind(""), Execute, Sync],
                [Bind(""), Execute, Sync],
                [Query("select 1")],
                [Bind(""), Execute, Sync]
            )
            {
                Modes = WireScript.EveryMode,
            },
            ["one that is too long to be kept"] = new(
                [Parse("", $"select $1, length('{s_largeText}{s_largeText}{s_largeText}')"), Sync],
                [Bind("", "one"), Execute, Sync],
                [Parse("", "select 3"), Sync],
                [Bind(""), Execute, Sync]
            )
            {
                PinsServer = true,
            },
            ["a long parameter and a long statement"] = new(
                [
                    Parse("a", "select $1::text, length($1)"),
                    Bind("a", s_largeText),
                    DescribePortal,
                    Execute,
                    Bind("a", "short"),
                    Execute,
                    Sync,
                ],
                [
                    Parse("b", $"select length('{s_largeText}')"),
                    Bind("b"),
                    Execute,
                    Bind("a", s_largeText),
                    Execute,
                    Sync,
                    Query("select 1"),
                ],
                [Parse("", $"select length('{s_largeText}')"), Bind(""), Execute, Sync],
                [Bind("b"), Execute, Sync]
            )
            {
                Modes = WireScript.EveryMode,
            },
            // The pooler asks the next server for the description again, without an effect on the client.
            ["more parameters than are described in short"] = new(
                [Parse("p", $"select coalesce({s_placeholders})"), Describe("p"), Sync],
                [Bind("p", s_parameterValues), Execute, Sync],
                [Bind("p"), Execute, Sync, Query("select 1")]
            )
            {
                Modes = WireScript.EveryMode,
            },
            ["a long message of a copy"] = new(
                [Query("create table t(a text)")],
                [
                    Query("copy t from stdin"),
                    CopyData(s_largeText + "\n" + s_largeText + "\n"),
                    CopyDone,
                    Query("select count(*), sum(length(a)) from t"),
                ],
                [Query("copy t to stdout"), Query("select 1")]
            )
            {
                Modes = WireScript.EveryMode,
            },
            ["a long error and a long notice"] = new([
                Query(
                    "do $$ begin raise notice '%', repeat('n', 3000000); "
                        + "raise exception '%', repeat('e', 3000000); end $$"
                ),
                Query("select 1"),
            ])
            {
                Modes = WireScript.EveryMode,
            },
        };
}
