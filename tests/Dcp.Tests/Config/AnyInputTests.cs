using System.Text;
using CsCheck;
using Dcp.Server.Config;
using Dcp.Server.Config.Ini;
using Dcp.Server.Config.Schema;
using Dcp.Server.Config.Secrets;

namespace Dcp.Tests.Config;

/// <summary>Reading a file of any content must return a model or problems, and never throw an exception.</summary>
public sealed class AnyInputTests
{
    private static readonly string[] Fragments =
    [
        "[",
        "]",
        "=",
        "\"",
        "\"\"",
        "'",
        "''",
        "*",
        ";",
        "#",
        "\n",
        "\r\n",
        " ",
        "\t",
        ",",
        "-1",
        "0",
        "%include",
        "@",
        "/",
        "0x",
        "é",
        "\u2028",
        "[pgbouncer]\n",
        "[databases]\n",
        "[users]\n",
        "[peers]\n",
        "[web]\n",
        "host=",
        "port=",
        "user=",
        "pool_size=",
        "auth_file = ",
        "listen_addr = ",
        "unix_socket_dir = ",
        "query_wait_timeout = ",
        "pgbouncer = ",
        "\n* = ",
        "\na = ",
        "\n1 = ",
        "99999999999999999999",
        "5min",
    ];

    private static readonly Gen<string> s_mixedText = Gen.OneOf(
            OneOf(Fragments),
            OneOf(Fragments),
            Gen.String[0, 4],
            OneOf(SettingsTable.All).Select(s => $"\n{s.Name} = ")
        )
        .Array[0, 40]
        .Select(string.Concat);

    [Fact]
    public void Any_bytes_as_a_configuration_cause_no_exception()
    {
        Gen.Byte.Array[0, 300]
            .Seeded()
            .Sample(bytes =>
            {
                if (TextFile.Decode(bytes, "any", out var errorLine, out var error) is { } text)
                    return LoadsConsistently(text);
                return error.Length > 0 && errorLine.Line > 0;
            });
    }

    [Fact]
    public void Any_mix_of_configuration_fragments_causes_no_exception() =>
        s_mixedText.Seeded().Sample(LoadsConsistently);

    [Fact]
    public void Any_text_as_an_auth_file_causes_no_exception() =>
        s_mixedText
            .Seeded()
            .Sample(text =>
            {
                ProblemList problems = new();
                var users = UserList.Parse(text, "users", problems);
                return users.Names.All(name => users.Find(name) is not null);
            });

    [Fact]
    public void Any_bytes_as_an_auth_file_cause_no_exception() =>
        Gen
            .Byte.Array.Seeded()
            .Sample(bytes =>
            {
                UserList.Parse(Encoding.Latin1.GetString(bytes), "users", new ProblemList());
            });

    [Fact]
    public void Any_text_as_a_setting_s_value_causes_no_exception()
    {
        Gen.Select(
                OneOf(SettingsTable.All),
                Gen.OneOf(
                    s_mixedText,
                    Gen.String,
                    Gen.Double.Select(d => d.ToString("R", null)),
                    Gen.Int.Select(i => $"{i}ms")
                )
            )
            .Seeded()
            .Sample(
                (setting, text) =>
                {
                    var settings = setting.Apply(PoolerSettings.Default, text);
                    return settings is null || setting.Format(settings) is not null;
                }
            );
    }

    private static Gen<T> OneOf<T>(IReadOnlyList<T> values) => Gen.Int[0, values.Count - 1].Select(i => values[i]);

    private static bool LoadsConsistently(string text)
    {
        var (config, problems) = ConfigLoader.LoadText(text, "any");
        var hasErrors = problems.Any(p => p.Severity == ProblemSeverity.Error);
        return hasErrors == (config is null)
            && problems.All(p => p.Text.Length > 0)
            && (
                config is null
                || config.Databases.Values.All(d => d.Targets.Count > 0 && d.Targets.All(t => t.Port > 0))
            );
    }
}
