using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>With the same rules and a real directory, dcp admits the same users as PostgreSQL.</summary>
public sealed class LdapFilterTests
{
    private static readonly string[] s_users = ["anna", "ben", "an*", "x)(uid=anna"];

    /// <summary>The filters, and the users that they admit; null if the filter is invalid.</summary>
    private static readonly (string Filter, string? Admitted)[] s_filters =
    [
        ("(uid=$username)", "anna ben"),
        ("uid=$username", "anna ben"),
        ("(&(uid=$username)(seeAlso:distinguishedNameMatch:=cn=dba,dc=example))", "anna"),
        ("(&(uid=$username)(!(shadowFlag:1.2.840.113556.1.4.803:=2)))", "anna"),
        ("(&(uid=$username)(|(cn=ben)(seeAlso:1.2.840.113556.1.4.1941:=cn=dba,dc=example)))", "ben"),
        ("(&(uid:=$username)(dc:dn:=example))", "anna ben"),
        ("(&(uid=$username)(dc:=example))", ""),
        ("(&(uid=$username)(:DN:caseExactMatch:=anna))", "anna"),
        ("(&(uid=$username)(:2.5.13.5:=Sales \\28EU\\29))", "anna"),
        ("(&(uid=$username)(ou=Sales \\(EU\\)))", "anna"),
        ("(&(uid=$username)(ou=S*les*\\29))", "anna"),
        ("(&(uid=$username)(ou=*))", "anna"),
        ("(& (uid=$username) (! (cn=anna)) )", "ben"),
        ("( |( uid=$username)\t(mail=$username))", "anna ben"),
        ("(&(uid=$username)(&))", "anna ben"),
        ("(&(uid=$username)", null),
        ("((uid=$username))", null),
        ("(uid =$username)", null),
        ("(:=$username)", null),
        ("(uid:a:b:=$username)", null),
        ("(uid:=$username*)", null),
        ("(&(uid=$username)(!(cn=a)(cn=b)))", null),
        ("(&(uid=$username)(cn=\\zz))", null),
    ];

    [Fact]
    public async Task Each_filter_admits_the_same_users_as_in_PostgreSQL_and_the_invalid_ones_are_named()
    {
        await using var slapd = await SlapdProcess.StartAsync();
        await slapd.AddUserAsync("anna", "anna", "seeAlso: cn=dba,dc=example\nou: Sales (EU)\nshadowFlag: 512");
        await slapd.AddUserAsync("ben", "ben", "shadowFlag: 514");
        await slapd.AddUserAsync("carl", "c(1)\\", "shadowFlag: 512");
        string[] rules =
        [
            .. s_filters.Select(
                (one, i) => $"host f{i} all all ldap {slapd.HbaOptions} ldapsearchfilter=\"{one.Filter}\""
            ),
        ];
        await using var database = await PostgresServer.StartAsync(
            new PostgresOptions { Hba = [.. rules, .. PostgresOptions.HbaByUser] }
        );
        using SharedTempDirectory files = new();
        await File.WriteAllLinesAsync(files["hba"], rules, TestContext.Current.CancellationToken);
        var config = PoolerConfig.For(database, ("auth_type", "hba"), ("auth_hba_file", files["hba"]));
        config.Databases["*"] += $" dbname=app user={Users.Trust}";
        await using var pooler = await DcpProcess.StartAsync(config);
        var check = await DcpProcess.RunAsync(["check", Path.Combine(pooler.Directory, "pooler.ini")]);

        // Failed logins are delayed, so they run at the same time.
        await Parallel.ForEachAsync(
            s_filters.Index(),
            new ParallelOptions { MaxDegreeOfParallelism = 8 },
            async (pair, _) =>
            {
                var (index, (filter, admitted)) = pair;
                var direct = await GetAdmittedAsync(database.Port, $"f{index}");
                Assert.Equal((filter, direct), (filter, await GetAdmittedAsync(pooler.Port, $"f{index}")));
                Assert.Equal((filter, admitted ?? ""), (filter, direct));
                var warning = $"hba:{index + 1}: warning: LDAP logins will fail: invalid search filter";
                Assert.Equal(
                    (filter, admitted is null),
                    (filter, (check.Output + check.Error).Contains(warning, StringComparison.Ordinal))
                );
            }
        );

        // PostgreSQL refuses every name with a filter's special characters. dcp escapes them.
        Assert.True(await IsAdmittedAsync(pooler.Port, "f0", "c(1)\\"));
    }

    private static async Task<string> GetAdmittedAsync(int port, string database)
    {
        var results = await Task.WhenAll(s_users.Select(user => IsAdmittedAsync(port, database, user)));
        return string.Join(' ', s_users.Where((_, i) => results[i]));
    }

    /// <summary>PostgreSQL looks for the role and the database only after the authentication.</summary>
    private static async Task<bool> IsAdmittedAsync(int port, string database, string user)
    {
        try
        {
            await using var connection = await Connections.OpenAsync(port, database, user);
            return true;
        }
        catch (PostgresException error)
        {
            Assert.Matches("authentication failed|does not exist", error.MessageText);
            return error.MessageText.EndsWith("does not exist", StringComparison.Ordinal);
        }
    }
}
