using Dcp.Server.Config;

namespace Dcp.Tests.Config;

public sealed class EntryAddressTests
{
    [Theory]
    [InlineData("a_ro = host=x dbname=a listen=*:5001", "a", "a_ro")]
    [InlineData("a_ro = host=x dbname=a listen=*:5001", "a_ro", "a_ro")]
    [InlineData("a_ro = host=x dbname=a listen=*:5001", "b", null)]
    [InlineData("a_ro = host=x dbname=a listen=*:5001", "*", null)]
    [InlineData("a = host=x listen=*:5001\na_ro = host=x dbname=a listen=*:5001", "a", "a")]
    [InlineData("a_ro = host=x dbname=a listen=*:5001\n*_ro = host=y listen=*:5001", "a", "a_ro")]
    [InlineData("a_ro = host=x dbname=a listen=*:5001\n*_ro = host=y listen=*:5001", "b", "b_ro")]
    [InlineData("a_ro = host=x dbname=a listen=*:5001\n* = host=y listen=*:5001", "b", "b")]
    [InlineData("a_ro = host=x dbname=a virtual_clusters=* listen=*:5001", "acme.a", "acme.a_ro")]
    [InlineData("a_ro = host=x dbname=a listen=*:5001", "acme.a", null)]
    public void An_address_finds_its_entry_by_entry_name_or_by_dbname(
        string entries,
        string requestedName,
        string? expectedEntry
    )
    {
        var address = Load(entries).EntryListenAddresses[new BindAddress("*", 5001)];

        Assert.Equal(expectedEntry, address.Find(requestedName));
    }

    [Theory]
    [InlineData("*_ro = host=x", "a_ro", "a")]
    [InlineData("*_ro = host=x dbname=b", "a_ro", "b")]
    [InlineData("*_ro = host=x\na_ro = host=y dbname=c", "a_ro", "c")]
    [InlineData("*_ro = host=x\n* = host=y", "_ro", "_ro")]
    public void A_wildcard_entry_with_a_suffix_matches_names_with_that_suffix(
        string entries,
        string name,
        string expectedDbName
    ) => Assert.Equal(expectedDbName, Load(entries).FindDatabase(name)!.DbName);

    [Theory]
    [InlineData(
        "a_ro = host=x user=u dbname=a listen=:5001\nb_ro = host=x user=u dbname=a listen=*:5001",
        "t.ini:6: warning: database \"b_ro\": clients that request \"a\" on *:5001 are routed to \"a_ro\", which is listed first"
    )]
    [InlineData(
        "a = host=x user=u listen=*:6432",
        "t.ini:5: error: database \"a\": *:6432 is already used by listen_addr and listen_port"
    )]
    [InlineData(
        "a = host=x user=u listen=10.0.0.5:6432",
        "t.ini:5: warning: database \"a\": 10.0.0.5:6432 is already used by listen_addr and listen_port"
    )]
    [InlineData(
        "a = host=x user=u listen=*:5001\nb = host=x user=u listen=127.0.0.1:5001",
        "t.ini:6: warning: database \"b\": 127.0.0.1:5001 is already used by database \"a\""
    )]
    [InlineData(
        "a = host=x user=u listen=127.0.0.1:5001\nb = host=x user=u listen=*:5001",
        "t.ini:6: warning: database \"b\": *:5001 is already used by database \"a\""
    )]
    [InlineData(
        "a = host=x user=u listen=*:5001\n[frontend in]\nbind = *:5001\nserver s = h:1\ntimeout_client = 1h",
        "t.ini:5: error: database \"a\": *:5001 is already used by frontend \"in\""
    )]
    [InlineData(
        "a = host=x user=u listen=/run/a\n[frontend in]\nbind = /run/a\nserver s = h:1\ntimeout_client = 1h",
        "t.ini:5: error: database \"a\": /run/a is already used by frontend \"in\""
    )]
    [InlineData(
        "a = host=x user=u listen=*:5001\n[web]\nlisten = 127.0.0.1:5001",
        "t.ini:6: warning: [web]: 127.0.0.1:5001 is already used by database \"a\""
    )]
    [InlineData(
        "a = host=x user=u listen=5001",
        "t.ini:5: error: \"a\": invalid value \"5001\" for listen; expected a comma-separated list of *:port, "
            + "address:port, [IPv6]:port, name:port, /path or @name"
    )]
    public void Addresses_and_names_that_collide_are_reported(string entries, string problem) =>
        Assert.Equal(
            problem,
            ConfigText.LoadSingleProblem($"[pgbouncer]\nauth_type = any\nlisten_addr = *\n[databases]\n{entries}\n")
        );

    [Fact]
    public void Addresses_that_do_not_overlap_are_accepted() =>
        ConfigText.LoadValid(
            "[pgbouncer]\nauth_type = any\n[databases]\n"
                + "a = host=x user=u listen=127.0.0.1:5001,0.0.0.0:5002\n"
                + "b = host=x user=u listen=127.0.0.2:5001,[::]:5002,[::1]:5001"
        );

    private static DcpConfig Load(string entries)
    {
        var (config, problems) = ConfigText.Load($"[pgbouncer]\nauth_type = trust\n[databases]\n{entries}\n");
        Assert.True(config is not null, string.Join('\n', problems));
        return config;
    }
}
