using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Pooler;

/// <summary>Compares the verdicts of PostgreSQL and of <c>dcp check</c> on the options of LDAP rules.</summary>
public sealed class LdapOptionTests
{
    private static readonly string[] s_modeOptions =
    [
        "ldapprefix=uid=",
        "ldapsuffix=@x",
        "ldapbasedn=dc=x",
        "ldapbinddn=cn=dcp",
        "ldapbindpasswd=secret",
        "ldapsearchattribute=cn",
        "ldapsearchfilter=(cn=$username)",
    ];

    private static readonly string[] s_otherRules =
    [
        "ldapserver=h ldapprefix=\"\" ldapbasedn=dc=x",
        "ldapserver=h ldapsuffix=@x ldapbinddn=\"\"",
        "ldapserver=h ldapbasedn=\"\"",
        "ldapserver=h ldapbasedn=dc=x ldaptls",
        "ldapserver=h ldapbasedn=dc=x ldaptls=0",
        "ldapserver=h ldapbasedn=dc=x ldaptls=off",
        "ldapserver=h ldapbasedn=dc=x ldaptls=False",
        "ldapserver=h ldapbasedn=dc=x ldaptls=\"\"",
        "ldapserver=h ldapbasedn=dc=x ldaptls=true ldapscheme=ldaps",
        "ldapserver=h ldapbasedn=dc=x ldaptls=1",
        "ldapserver=h ldapbasedn=dc=x ldapscheme=ldap",
        "ldapserver=h ldapbasedn=dc=x ldapscheme=ldaps",
        "ldapserver=h ldapbasedn=dc=x ldapport=1389",
        "ldapserver=h ldapbasedn=dc=x ldapport=0",
        "ldapserver=h ldapbasedn=dc=x ldapport=x",
        "ldapserver=h ldapbasedn=dc=x ldapsearchfilter",
        "ldapserver=h ldapbasedn=dc=x,dc=y",
        "ldapserver=h ldapbasedn=dc=x map=m",
        "ldapserver=h ldapbasedn=dc=x LDAPTLS=1",
        "ldapserver=h ldapprefix",
        "ldapurl=ldap://h/dc=x",
        "ldapurl=ldaps://h:1636/dc=x?cn?one",
        "ldapurl=ldap://h/dc=x??SubTree",
        "ldapurl=ldap://h/dc=x??onelevel",
        "ldapurl=ldap://h/dc=x??children",
        "ldapurl=ldap://h/dc=x??deep",
        "ldapurl=ldap://h/dc=x??sub?(cn=$username)",
        "ldapurl=ldap://h/??sub?(cn=$username)",
        "ldapurl=ldap://h/dc=x?cn?sub?(cn=$username)",
        "ldapurl=ldap://h/dc=x?cn ldapsearchfilter=(cn=$username)",
        "ldapurl=ldap://h/dc=x ldapprefix=uid=",
        "ldapurl=ldap://h/??sub?(cn=$username) ldapprefix=uid=",
        "ldapurl=ldap://h ldapprefix=uid=",
        "ldapurl=ldap://h:x/dc=x",
        "ldapurl=ldapi://h/dc=x",
        "ldapurl=http://h/dc=x",
    ];

    /// <summary>PostgreSQL loads these, but ignores an option, fails each login, or asks DNS for servers.</summary>
    private static readonly string[] s_refusedOnlyByDcp =
    [
        "ldapserver=h ldapbasedn=dc=x ldaptls=on",
        "ldapserver=h ldapbasedn=dc=x ldaptls=1 ldapscheme=ldaps",
        "ldapbasedn=dc=x",
    ];

    /// <summary>These ignore no option, and have always worked in dcp.</summary>
    private static readonly string[] s_refusedOnlyByPostgres = ["ldapserver=h", "ldapurl=ldap://h/ ldapprefix=uid="];

    [Fact]
    public async Task Dcp_refuses_the_same_options_as_PostgreSQL()
    {
        string[] rules =
        [
            .. from subset in Enumerable.Range(1, (1 << s_modeOptions.Length) - 1)
            select $"ldapserver=h {string.Join(' ', s_modeOptions.Where((_, i) => (subset >> i) % 2 == 1))}",
            .. s_otherRules,
            .. s_refusedOnlyByDcp,
            .. s_refusedOnlyByPostgres,
        ];
        await using var database = await PostgresServer.StartAsync();
        await using var admin = await database.ConnectAsync("postgres", "postgres");
        var hbaFile = (await admin.ScalarAsync("show hba_file"))!;
        await File.WriteAllLinesAsync(hbaFile, rules.Select(rule => $"host all all all ldap {rule}"));
        using SharedTempDirectory files = new();
        await File.WriteAllTextAsync(files["dcp.ini"], $"[pgbouncer]\nauth_type = hba\nauth_hba_file = {hbaFile}\n");

        var refusedLines = await admin.ScalarAsync(
            "select string_agg(line_number::text, ' ') from pg_hba_file_rules where auth_method is null"
        );
        var check = await DcpProcess.RunAsync(["check", files["dcp.ini"]]);

        var byPostgres = rules.Where((_, i) => refusedLines!.Split(' ').Contains($"{i + 1}")).ToArray();
        var byDcp = rules.Where((_, i) => IsRefused(check, i + 1)).ToArray();
        Assert.Equal(s_refusedOnlyByDcp, byDcp.Except(byPostgres));
        Assert.Equal(s_refusedOnlyByPostgres, byPostgres.Except(byDcp));
    }

    private static bool IsRefused(ToolResult check, int line) =>
        (check.Output + check.Error).Contains(
            $".conf:{line}: warning: LDAP logins will fail",
            StringComparison.Ordinal
        );
}
