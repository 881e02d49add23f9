using System.Net;
using System.Runtime.CompilerServices;
using CsCheck;
using Dcp.Server.Config;
using Dcp.Server.Config.Hba;

namespace Dcp.Tests.Config.Hba;

public sealed class HbaRulesTests
{
    private static readonly Dictionary<string, string> s_nameFiles = new()
    {
        ["names"] = "one, listed\n# none\n\"two\"",
        ["all"] = "all",
        ["quoted"] = "\"all\"",
        ["pattern"] = "/^e",
        ["invalid"] = "/a(",
        ["own"] = "sameuser",
        ["more/nested"] = "@team",
        ["more/team"] = "erin",
        ["roles"] = "+staff erin",
        ["broken"] = "@missing erin",
        ["hides"] = "@invalid erin",
        ["loop"] = "@loop @loop @loop @loop @loop @loop @loop @loop @loop erin",
    };

    [Theory]
    [InlineData("local all all peer", null, HbaMethod.Peer)]
    [InlineData("host all all all trust", null, null)]
    [InlineData("local all all trust", "10.0.0.1", null)]
    [InlineData("host all all all md5", "10.0.0.1", HbaMethod.Md5)]
    [InlineData("host all all 10.0.0.0/8 md5", "10.200.1.1", HbaMethod.Md5)]
    [InlineData("host all all 10.0.0.0/8 md5", "11.0.0.1", null)]
    [InlineData("host all all 10.0.0.0 255.0.0.0 password", "10.9.9.9", HbaMethod.Password)]
    [InlineData("host all all 128.0.0.0/1 reject", "200.0.0.1", HbaMethod.Reject)]
    [InlineData("host all all 128.0.0.0/1 reject", "127.0.0.1", null)]
    [InlineData("host all all 0.0.0.0/0 scram-sha-256", "::ffff:1.2.3.4", HbaMethod.ScramSha256)]
    [InlineData("host all all 0.0.0.0/0 md5", "::1", null)]
    [InlineData("host all all ff20::/12 md5", "ff21::1", HbaMethod.Md5)]
    [InlineData("host all all ::1/128 md5 # comment", "::1", HbaMethod.Md5)]
    [InlineData("host all all all pam", "::1", HbaMethod.Pam)]
    [InlineData("host all all all gss include_realm=0 krb_realm=EXAMPLE.ORG", "::1", HbaMethod.Gss)]
    [InlineData("host all all samehost md5", "127.0.0.1", HbaMethod.Md5)]
    [InlineData("host all all samehost md5", "127.9.9.9", null)]
    [InlineData("host all all samehost md5", "::ffff:127.0.0.1", HbaMethod.Md5)]
    [InlineData("host all all samenet md5", "127.9.9.9", HbaMethod.Md5)]
    [InlineData("host all all samenet md5", "240.0.0.1", null)]
    [InlineData("host all all \"samehost\" md5", "127.0.0.1", null)]
    [InlineData("host all all \"samenet\" md5", "127.0.0.1", null)]
    [InlineData("host all all \"all\" md5", "127.0.0.1", null)]
    public void An_address_is_matched(string line, string? address, HbaMethod? expected) =>
        Assert.Equal(expected, FindMethod(line, address));

    [Theory]
    [InlineData("host app all all trust", "app", "erin", true)]
    [InlineData("host app all all trust", "other", "erin", false)]
    [InlineData("host a, app ,b all all trust", "app", "erin", true)]
    [InlineData("host sameuser all all trust", "erin", "erin", true)]
    [InlineData("host sameuser all all trust", "app", "erin", false)]
    [InlineData("host \"all\" all all trust", "app", "erin", false)]
    [InlineData("host \"q1\"\"q2\" \"a , b\" all trust", "q1\"q2", "a , b", true)]
    [InlineData("host replication all all trust", "replication", "erin", false)]
    [InlineData("host all bob,erin all trust", "app", "erin", true)]
    [InlineData("host /^ap+$ all all trust", "app", "erin", true)]
    [InlineData("host /^ap+$ all all trust", "apple", "erin", false)]
    [InlineData("host /pp all all trust", "apple", "erin", true)]
    [InlineData("host all bob,\"/^e[a-z]{2,3}$\" all trust", "app", "erin", true)]
    [InlineData("host all /^e all trust", "app", "bob", false)]
    [InlineData("host all bob all trust", "app", "erin", false)]
    [InlineData("host @names all all trust", "listed", "erin", true)]
    [InlineData("host all @names all trust", "app", "erin", false)]
    [InlineData("host other all all trust", "erin", "erin", false)]
    [InlineData("host all sameuser all trust", "app", "sameuser", true)]
    [InlineData("host all replication all trust", "app", "replication", true)]
    [InlineData("host all @all all trust", "app", "erin", true)]
    [InlineData("host all @quoted all trust", "app", "erin", false)]
    [InlineData("host all @pattern all trust", "app", "erin", true)]
    [InlineData("host all @pattern all trust", "app", "bob", false)]
    [InlineData("host @own all all trust", "erin", "erin", true)]
    [InlineData("host all @own all trust", "erin", "erin", false)]
    [InlineData("host all @more/nested all trust", "app", "erin", true)]
    public void Names_are_matched(string line, string database, string user, bool expected) =>
        Assert.Equal(expected, FindMethod(line, "10.0.0.1", database, user) is not null);

    [Theory]
    [InlineData("hostssl all all all trust", true, false)]
    [InlineData("hostnossl all all all trust", false, true)]
    [InlineData("host all all all trust", true, true)]
    public void Encryption_is_matched(string line, bool matchesTls, bool matchesPlain)
    {
        Assert.Equal(matchesTls, FindMethod(line, "10.0.0.1", tls: true) is not null);
        Assert.Equal(matchesPlain, FindMethod(line, "10.0.0.1", tls: false) is not null);
    }

    [Fact]
    public void A_replication_client_matches_the_replication_keyword_but_not_all()
    {
        var rules = ParseRules("host all all all md5\nhost replication all all trust", out _);

        Assert.Equal(
            HbaMethod.Trust,
            rules.Find(new HbaClient(IPAddress.Loopback, false, true, "replication", "erin"))?.Method
        );
    }

    [Fact]
    public void The_first_rule_that_fits_decides() =>
        Assert.Equal(
            HbaMethod.Reject,
            FindMethod("host other all all trust\nhost all all 10.0.0.0/8 reject\nhost all all all trust", "10.0.0.1")
        );

    [Theory]
    [InlineData(
        "nothost all all all md5",
        "invalid connection type \"nothost\"; expected local, host, hostssl or hostnossl"
    )]
    [InlineData("host", "missing database")]
    [InlineData("host all", "missing user")]
    [InlineData("host all all", "missing address")]
    [InlineData("host all all 10.0.0.0/8", "missing authentication method")]
    [InlineData("host all all 10.0.0.0/8 oauth", "dcp does not support the authentication method \"oauth\"")]
    [InlineData("host all all 10.0.0.0/8 magic", "invalid authentication method \"magic\"")]
    [InlineData("host all all 10.0.0.0/33 md5", "is not an IP address")]
    [InlineData("host all all 10.0.0.0/x trust", "is not an IP address")]
    [InlineData("host all all 10.0.0.0/ trust", "is not an IP address")]
    [InlineData("host all all 10.0.0.0 :: trust", "requires a CIDR prefix length")]
    [InlineData("host samerole all all trust", "matching by role membership is not supported")]
    [InlineData("host all @invalid all trust", "invalid regular expression")]
    [InlineData("host all all all trust,md5", "unexpected comma")]
    [InlineData("host all all all gss krb_realm=", "invalid option")]
    [InlineData("host all all all cert map=nowhere,", "auth_ident_file has no map")]
    [InlineData("host all all example.com md5", "host names are not supported")]
    [InlineData("host all all 10.0.0.0 md5", "requires a CIDR prefix length")]
    [InlineData("host all +staff all md5", "+staff: matching by role membership is not supported")]
    [InlineData("host all /a( all md5", "invalid regular expression")]
    [InlineData("host /(a)\\1 all all md5", "invalid regular expression")]
    [InlineData("host @missing all all md5", "cannot read file missing")]
    [InlineData("host all all all peer", "peer authentication is only supported on local sockets")]
    [InlineData("local all all cert", "cert authentication requires a TLS connection")]
    [InlineData("local all all gss", "gss authentication is not supported on local sockets")]
    [InlineData(
        "host all all all gss include_realm=maybe",
        "invalid option \"include_realm=maybe\" for this authentication method"
    )]
    [InlineData("host all all all md5 krb_realm=X", "invalid option \"krb_realm=X\" for this authentication method")]
    [InlineData("host all all all gss map=nowhere", "auth_ident_file has no map \"nowhere\"")]
    [InlineData("local all all peer map=nowhere", "auth_ident_file has no map \"nowhere\"")]
    [InlineData("host all all all md5 speed=high", "invalid option \"speed=high\" for this authentication method")]
    [InlineData("host all \"all all md5", "unterminated quote")]
    public void A_bad_line_is_reported_and_skipped(string line, string expected)
    {
        var rules = ParseRules($"{line}\nhost all all all trust", out var problems);

        Assert.Equal(1, rules.Count);
        Assert.Contains(expected, Assert.Single(problems).Text, StringComparison.Ordinal);
        Assert.Equal(1, problems[0].Line);
    }

    [Theory]
    [InlineData("@roles", "file roles: +staff: matching by role membership is not supported")]
    [InlineData("@broken", "file broken: cannot read file missing")]
    [InlineData("@hides", "file invalid: invalid regular expression")]
    [InlineData("@loop", "circular or too deeply nested lists")]
    [InlineData("erin,/^tmp_[[:digit:]]+$", "\"[:\" in the regular expression")]
    [InlineData("erin,/[^][:alpha:]]", "\"[:\" in the regular expression")]
    [InlineData("erin,/[a-z-[aeiou]]", "\"[a\" in the regular expression")]
    [InlineData(@"erin,/\bx", @"""\b"" in the regular expression")]
    [InlineData("erin,/(?n)x", "\"(?\" in the regular expression")]
    public void A_rule_that_applies_in_part_is_reported_and_still_rejects_its_other_names(string users, string reason)
    {
        var text = $"host all {users} all reject\nhost all all all trust";

        var rules = ParseRules(text, out var problems);

        Assert.Equal(HbaMethod.Reject, FindMethod(text, "10.0.0.1"));
        Assert.Equal(Assert.Single(problems).Text, Assert.Single(rules.SkippedLines).Text);
        Assert.StartsWith("line applies only in part: ", problems[0].Text, StringComparison.Ordinal);
        Assert.Contains(reason, problems[0].Text, StringComparison.Ordinal);
    }

    [Fact]
    public void An_optional_file_that_exists_but_cannot_be_read_is_reported()
    {
        const string Text = "include_if_exists secret\nhost all all all trust";

        var rules = HbaRules.Parse(Text, "hba", IdentMaps.Empty, _ => null, new(), isMissing: _ => false);

        Assert.Equal(1, rules.Count);
        Assert.Contains(
            "secret exists, but cannot be read",
            Assert.Single(rules.SkippedLines).Text,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("", "erin@EXAMPLE.ORG", "erin@EXAMPLE.ORG", true)]
    [InlineData("", "erin@EXAMPLE.ORG", "erin", false)]
    [InlineData("include_realm=0", "erin@EXAMPLE.ORG", "erin", true)]
    [InlineData("include_realm=1", "erin@EXAMPLE.ORG", "erin", false)]
    [InlineData("include_realm=0 krb_realm=EXAMPLE.ORG", "erin@EXAMPLE.ORG", "erin", true)]
    [InlineData("include_realm=0", "erin@ELSEWHERE.ORG", "erin", true)]
    [InlineData("include_realm=0 krb_realm=EXAMPLE.ORG", "erin@ELSEWHERE.ORG", "erin", false)]
    [InlineData("include_realm=0 krb_realm=EXAMPLE.ORG", "erin@example.org", "erin", false)]
    [InlineData("include_realm=0 krb_realm=EXAMPLE.ORG", "erin", "erin", false)]
    [InlineData("map=staff", "erin@EXAMPLE.ORG", "erin", true)]
    [InlineData("map=staff", "erin@ELSEWHERE.ORG", "erin", false)]
    [InlineData("map=staff", "erin@EXAMPLE.ORG", "bob", false)]
    [InlineData("map=staff include_realm=0", "erin@EXAMPLE.ORG", "erin", false)]
    public void A_Kerberos_principal_maps_to_users_by_the_rule_s_options(
        string options,
        string principal,
        string user,
        bool expected
    )
    {
        ProblemList problems = new();
        var maps = IdentMaps.Parse("staff /^(.*)@EXAMPLE\\.ORG$ \\1", "ident", problems);
        var rules = HbaRules.Parse($"host all all all gss {options}", "hba", maps, _ => null, problems);
        var rule = rules.Find(new HbaClient(IPAddress.Loopback, false, false, "app", user))!;

        Assert.Empty(problems.ToList());
        Assert.Equal(expected, rule.Realm.GetRejectionReason(principal, user, rule.Map) is null);
    }

    [Fact]
    public void Bits_outside_of_the_mask_are_reported_and_do_not_count()
    {
        var rules = ParseRules("host all all 192.168.1.1/0 md5", out var problems);

        Assert.Equal(1, rules.Count);
        Assert.Contains("outside its mask", Assert.Single(problems).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_network_matches_exactly_the_addresses_with_its_prefix() =>
        Gen.Select(Gen.UInt, Gen.UInt, Gen.Int[0, 32])
            .Seeded()
            .Sample(
                (network, address, prefixLength) =>
                {
                    var mask = prefixLength == 0 ? 0 : uint.MaxValue << (32 - prefixLength);
                    var expected = (network & mask) == (address & mask);
                    Assert.Equal(
                        expected,
                        FindMethod(
                            $"host all all {FormatAddress(network)}/{prefixLength} trust",
                            FormatAddress(address)
                        )
                            is not null
                    );
                    Assert.Equal(
                        expected,
                        FindMethod(
                            $"host all all {FormatAddress(network)} {FormatAddress(mask)} trust",
                            FormatAddress(address)
                        )
                            is not null
                    );
                }
            );

    [Fact]
    public void Any_text_is_read_without_an_exception() =>
        Gen.String[Gen.Char["host loca\"#,@+/=.:0129alsmd5\t\n"], 0, 200]
            .Seeded()
            .Sample(text =>
            {
                ParseRules(text, out _);
                IdentMaps.Parse(text, "ident", new ProblemList());
            });

    [Theory]
    [InlineData("include more/first\nhost all all all trust", "erin", HbaMethod.Reject, "")]
    [InlineData("include more/first\nhost all all all trust", "anna", HbaMethod.Trust, "")]
    [InlineData("include_if_exists gone\nhost all all all trust", "erin", HbaMethod.Trust, "")]
    [InlineData("include_dir more\nhost all all all trust", "anna", HbaMethod.Md5, "")]
    [InlineData(
        "host all anna all md5\ninclude gone\nhost all all all trust",
        "anna",
        HbaMethod.Md5,
        "include gone: gone cannot be read; all following rules are ignored"
    )]
    [InlineData(
        "include gone\nhost all all all trust",
        "anna",
        null,
        "include gone: gone cannot be read; all following rules are ignored"
    )]
    [InlineData(
        "include loop\nhost all all all trust",
        "anna",
        null,
        "include loop: circular or too deeply nested includes; all following rules are ignored"
    )]
    [InlineData(
        "include_dir gone\nhost all all all trust",
        "anna",
        null,
        "include_dir gone: cannot be read; all following rules are ignored"
    )]
    [InlineData(
        "host all all all \"trust",
        "anna",
        null,
        "line ignored: unterminated quote. No later rule admits its clients"
    )]
    [InlineData("hostgssenc all all all trust\nhostnogssenc all all all md5", "anna", HbaMethod.Md5, "")]
    public void Included_files_are_read_in_place(string text, string user, object? method, string problem)
    {
        Dictionary<string, string> files = new()
        {
            ["more/first"] = "include second",
            ["more/second"] = "host all @names all reject",
            ["more/names"] = "erin",
            ["more/z.conf"] = "host all anna all md5",
            ["loop"] = "include loop",
        };
        ProblemList problems = new();

        var rules = HbaRules.Parse(text, "hba", IdentMaps.Empty, files.GetValueOrDefault, problems, name =>
            name == "more" ? ["more/z.conf"] : null
        );

        Assert.Equal(method, rules.Find(new HbaClient(IPAddress.Loopback, false, false, "app", user))?.Method);
        Assert.Equal(problem, string.Join('\n', problems.ToList().Select(actual => actual.Text)));
    }

    [Theory]
    [InlineData("host all +guests all reject\nhost all all all md5", true)]
    [InlineData("host all all nowhere/99 reject # old\nhost all all all md5", true)]
    [InlineData("host all all all md5\nhost all +guests all reject", false)]
    [InlineData("host all +guests all md5 # not reject\nhost all all all md5", false)]
    public void A_skipped_rejection_is_an_error_if_a_later_rule_admits_clients(string text, bool isError)
    {
        ProblemList problems = new();

        HbaRules.Parse(text, "hba", IdentMaps.Empty, _ => null, problems, enforcesRejections: true);

        Assert.Equal(
            isError ? ProblemSeverity.Error : ProblemSeverity.Warning,
            Assert.Single(problems.ToList()).Severity
        );
    }

    /// <summary>A network that the host has left must not match <c>samenet</c> any longer.</summary>
    [Fact]
    public void The_host_s_addresses_are_read_again_after_a_second()
    {
        ManualClock clock = new();
        LocalNetworks networks = new(clock);
        var addresses = GetAddresses(networks);
        Assert.Same(addresses, GetAddresses(networks));

        clock.Timestamp += clock.TimestampFrequency;

        Assert.NotSame(addresses, GetAddresses(networks));
    }

    /// <summary>A test cannot change the host's addresses, so only the list's identity shows a new reading.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern List<(IPAddress, int)> GetAddresses(LocalNetworks networks);

    private static string FormatAddress(uint address) =>
        new IPAddress([(byte)(address >> 24), (byte)(address >> 16), (byte)(address >> 8), (byte)address]).ToString();

    private static HbaMethod? FindMethod(
        string text,
        string? address,
        string database = "app",
        string user = "erin",
        bool tls = false
    ) =>
        ParseRules(text, out _)
            .Find(new HbaClient(address is null ? null : IPAddress.Parse(address), tls, false, database, user))
            ?.Method;

    private static HbaRules ParseRules(string text, out IReadOnlyList<ConfigProblem> problems)
    {
        ProblemList list = new();
        var rules = HbaRules.Parse(text, "hba", IdentMaps.Empty, s_nameFiles.GetValueOrDefault, list);
        problems = list.ToList();
        return rules;
    }

    private sealed class ManualClock : TimeProvider
    {
        internal long Timestamp { get; set; }

        public override long GetTimestamp() => Timestamp;
    }
}
