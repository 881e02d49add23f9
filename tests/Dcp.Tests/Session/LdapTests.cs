using System.Formats.Asn1;
using CsCheck;
using Dcp.Server.Config.Hba;
using Dcp.Server.Session;
using Dcp.Tests.Config;

namespace Dcp.Tests.Session;

public sealed class LdapTests
{
    [Fact]
    public void Options_are_parsed_in_pg_hba_conf_syntax()
    {
        var options = LdapOptions.Parse(
            "ldapserver=\"one two\" \"ldapport\"=1389 ldapprefix=\"uid=\" ,ldapsuffix=\",dc=example,dc=net\" ldaptls=1",
            out _
        )!;

        Assert.Equal(["one", "two"], options.Servers);
        Assert.Equal(
            (1389, true, false, "uid=", ",dc=example,dc=net", null),
            (options.Port, options.UsesStartTls, options.UsesLdaps, options.Prefix, options.Suffix, options.BaseDn)
        );
    }

    [Theory]
    [InlineData("ldap://h/dc=x?cn?sub", 389, "cn", LdapScope.Sub, null)]
    [InlineData("ldaps://h/dc=x", 636, null, LdapScope.Base, null)]
    [InlineData(
        "ldap://h:1389/dc=x??one?(|(uid=$username)(mail=$username))",
        1389,
        null,
        LdapScope.One,
        "(|(uid=$username)(mail=$username))"
    )]
    public void A_URL_sets_all_options(string url, int port, string? attribute, object scope, string? filter)
    {
        var options = LdapOptions.Parse($"ldapurl=\"{url}\"", out _)!;

        Assert.Equal(
            ("dc=x", port, attribute, scope, filter),
            (options.BaseDn, options.Port, options.SearchAttribute, options.Scope, options.Filter)
        );
    }

    [Theory]
    [InlineData("ldap://h", null)]
    [InlineData("ldap://h/", null)]
    [InlineData("ldap://h/??sub?(ou=dba)", "")]
    public void A_URL_with_a_filter_but_no_base_searches_from_the_root(string url, string? baseDn) =>
        Assert.Equal(baseDn, LdapOptions.Parse($"ldapurl={url}", out _)!.BaseDn);

    [Theory]
    [InlineData("", "either ldapserver or ldapurl is required")]
    [InlineData("ldapserver=h ldapport=x", "ldapport x is not a valid port")]
    [InlineData("ldapserver=h speed=1", "speed is not an LDAP option")]
    [InlineData("ldapurl=\"ftp://h/\"", "ldapurl must begin with ldap:// or ldaps://")]
    [InlineData("ldapurl=\"ldaps://h/\" ldaptls=1", "ldaps and ldaptls are mutually exclusive")]
    [InlineData("ldapserver=\"h", "unterminated quoted string")]
    [InlineData("ldapserver=h ldapbasedn=x ldapsearchfilter=(uid", "invalid search filter \"(uid\"; see RFC 4515")]
    [InlineData("ldapurl=ldap://h/x???($username=a)", "invalid search filter \"($username=a)\"; see RFC 4515")]
    [InlineData("ldapbindpasswd=open sesame", "an unknown option follows ldapbindpasswd; quote a password with spaces")]
    [InlineData("ldapurl=ldap://h:x/", "ldapurl has no valid host and port")]
    [InlineData("ldapserver=h ldapscheme=LDAPS", "invalid ldapscheme \"LDAPS\"; expected ldap or ldaps")]
    [InlineData("ldapserver=h ldaptls=true", "invalid ldaptls \"true\"; expected 0 or 1")]
    [InlineData("ldapserver=h ldaptls", "option \"ldaptls\" is not in name=value format")]
    [InlineData("ldapserver=h ldapsearchfilter=(uid=$username)", "the options of a search require ldapbasedn")]
    [InlineData("ldapurl=ldap://h/x?cn??(ou=dba)", "cannot use ldapsearchattribute together with ldapsearchfilter")]
    [InlineData("ldapurl=ldap://h/x??all", "invalid scope \"all\" in ldapurl; expected base, one or sub")]
    [InlineData(
        "ldapserver=h ldapsuffix=@x ldapsearchfilter=(ou=dba)",
        "cannot use ldapprefix or ldapsuffix together with the options of a search: ldapbasedn, ldapbinddn, "
            + "ldapbindpasswd, ldapsearchattribute and ldapsearchfilter"
    )]
    public void Invalid_options_are_rejected(string text, string expected)
    {
        Assert.Null(LdapOptions.Parse(text, out var error));
        Assert.Equal(expected, error);
    }

    [Theory]
    [InlineData("(uid=a)", "A3080403756964040161")]
    [InlineData("uid=a", "A3080403756964040161")]
    [InlineData("(uid=*)", "8703756964")]
    [InlineData("(!(a=b))", "A208A306040161040162")]
    [InlineData("(&(a=b)(c=d))", "A010A306040161040162A306040163040164")]
    [InlineData("(a=b*c)", "A40B04016130068001628201" + "63")]
    [InlineData("(a=\\2a)", "A30604016104012A")]
    [InlineData("(a=\\*)", "A30604016104012A")]
    [InlineData("(a=*b*)", "A4080401613003810162")]
    [InlineData(" ( & (a=b) ( c=d) ) ", "A010A306040161040162A306040163040164")]
    [InlineData("(a= b )", "A3080401610403206220")]
    [InlineData("(a:=b)", "A906820161830162")]
    [InlineData("(a:1.2:=b)", "A90B8103312E32820161830162")]
    [InlineData("(a:dn:=b)", "A9098201618301628401FF")]
    [InlineData("(:DN:r:=b)", "A9098101728301628401FF")]
    public void A_filter_is_encoded_as_in_RFC_4511(string filter, string expected)
    {
        AsnWriter writer = new(AsnEncodingRules.BER);

        Assert.True(LdapFilter.TryWrite(filter, writer));
        Assert.Equal(expected, Convert.ToHexString(writer.Encode()));
    }

    [Theory]
    [InlineData("()")]
    [InlineData("(uid)")]
    [InlineData("(uid=a")]
    [InlineData("(uid=a))")]
    [InlineData("(:=a)")]
    [InlineData("(:dn:=a)")]
    [InlineData("(uid::=a)")]
    [InlineData("(uid:a:b:=c)")]
    [InlineData("(uid:=a*)")]
    [InlineData("(uid =a)")]
    [InlineData("(uid=a\\")]
    [InlineData("(uid=**)")]
    [InlineData("(!(a=b)(c=d))")]
    [InlineData("(uid=\\zz)")]
    [InlineData("(=a)")]
    [InlineData("(>=a)")]
    [InlineData("(!a=b))")]
    [InlineData("(&(a=b)(c)")]
    public void Invalid_filters_are_rejected(string filter) =>
        Assert.False(LdapFilter.TryWrite(filter, new AsnWriter(AsnEncodingRules.BER)));

    [Fact]
    public void A_deeply_nested_filter_is_rejected() =>
        Assert.False(LdapFilter.IsValid($"{string.Concat(Enumerable.Repeat("(!", 500))}(a=b){new string(')', 500)}"));

    /// <summary>The encoded filter is that of the name "@", except for the values.</summary>
    [Theory]
    [InlineData("(uid=$username)")]
    [InlineData("uid=$username")]
    [InlineData("(uid>=$username)")]
    [InlineData("(cn=$username*$username*x$username)")]
    [InlineData("(uid:dn:caseExactMatch:=$username)")]
    [InlineData("( & (| (uid=$username) (mail=$username\\2a)) (!(memberOf:1.2.840.113556.1.4.1941:=cn=$username)) )")]
    public void Any_user_name_stays_a_value(string template)
    {
        var options = LdapOptions.Parse($"ldapserver=h ldapbasedn=x ldapsearchfilter=\"{template}\"", out _)!;
        var expected = ReadElements(options, "@");
        string[] pieces = ["$username", ":dn:", "\\2a", ")(uid=*", "😀"];
        Gen.OneOf(
                Gen.Int[0, pieces.Length - 1].Select(i => pieces[i]),
                Gen.Char["*()\\\0&|!=:<>~ \t\n2a"].Select(c => $"{c}"),
                Gen.Char['\0', '\ud7ff'].Select(c => $"{c}")
            )
            .Array[1, 12]
            .Select(parts => string.Concat(parts))
            .Seeded()
            .Sample(name =>
                Assert.Equal(
                    expected.Select(element => element.Replace("@", name, StringComparison.Ordinal)),
                    ReadElements(options, name)
                )
            );
    }

    [Theory]
    [InlineData("ldap", "t.ini:4")]
    [InlineData("hba", "hba.conf:1")]
    public void An_invalid_filter_is_named_and_the_file_still_loads(string authType, string position)
    {
        const string options = "ldapserver=h ldapbasedn=x ldapsearchfilter=\"(&(uid=$username)\"";
        using TempFolder folder = new();
        var hba = folder.Write("hba.conf", $"host all all all ldap {options}\nhost all all all trust");
        var setting = authType == "hba" ? $"auth_hba_file = {hba}" : $"auth_ldap_options = {options}";

        var (config, problems) = ConfigText.Load(
            $"[pgbouncer]\nlisten_addr = 127.0.0.1\nauth_type = {authType}\n{setting}\n[databases]\nd = host=x"
        );

        Assert.Equal(authType == "hba" ? 2 : 0, config!.Hba.Count);
        Assert.EndsWith(
            $"{position}: warning: LDAP logins will fail: invalid search filter \"(&(uid=$username)\"; see RFC 4515",
            Assert.Single(problems, problem => problem.Contains("LDAP", StringComparison.Ordinal)),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("all", "ldap ldapserver=h ldapbasedn=x", 0)]
    [InlineData("anna", "pam", 0)]
    [InlineData("ben", "pam", 2)]
    [InlineData("all", "scram-sha-256", 2)]
    public void Users_that_another_service_checks_need_no_line_in_auth_file(
        string user,
        string method,
        int warningCount
    )
    {
        using TempFolder folder = new();
        var hba = folder.Write("hba.conf", $"host all {user} all {method}");
        var users = folder.Write("users.txt", "\"app\" \"secret\"");

        var (_, problems) = ConfigText.Load(
            $"[pgbouncer]\nauth_type = hba\nauth_hba_file = {hba}\nauth_file = {users}\nstats_users = anna\n"
                + "[databases]\nd = host=x\n[users]\nanna = pool_size=3"
        );

        Assert.Equal(warningCount, problems.Count(text => text.Contains("cannot log in", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("erin", "erin")]
    [InlineData(" erin o'b  ", "\\ erin o'b \\ ")]
    [InlineData(" ", "\\ ")]
    [InlineData("#a,b+c\"d\\e<f>g;h=i", "\\#a\\,b\\+c\\\"d\\\\e\\<f\\>g\\;h\\=i")]
    [InlineData("a\0b", "a\\00b")]
    public void A_name_is_escaped_as_in_RFC_4514(string user, string expected) =>
        Assert.Equal(expected, LdapCheck.EscapeName(user));

    /// <summary>The tags, nesting and contents of a user's encoded filter.</summary>
    private static List<string> ReadElements(LdapOptions options, string user)
    {
        AsnWriter writer = new(AsnEncodingRules.BER);
        Assert.True(LdapFilter.TryWrite(options.GetFilter(user), writer));
        return [.. Read(new AsnReader(writer.Encode(), AsnEncodingRules.BER))];

        static IEnumerable<string> Read(AsnReader reader)
        {
            while (reader.HasData)
            {
                var (tag, content) = (reader.PeekTag(), reader.PeekContentBytes());
                reader.ReadEncodedValue();
                var inner = tag.IsConstructed
                    ? Read(new AsnReader(content, AsnEncodingRules.BER))
                    : [System.Text.Encoding.UTF8.GetString(content.Span)];
                foreach (var element in inner.Prepend($"{tag}").Append("end"))
                    yield return element;
            }
        }
    }
}
