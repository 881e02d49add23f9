using System.CommandLine;
using Dcp.Cli.Commands;
using Dcp.Tests.Conventions;

namespace Dcp.Tests.Config;

public sealed class HostRoleCheckTests
{
    private const string Note = "note: database \"app\": writes can reach any of its hosts";
    private const string IdleNote = "note: database \"app\": standbys among its hosts get no connections";

    /// <summary>The example stays as it is, because any change makes dpkg stop an upgrade with a question.</summary>
    [Fact]
    public void The_packaged_example_with_two_hosts_gets_a_note()
    {
        var example = Repository
            .Read("packaging/files/dcp.ini")
            .Split('\n')
            .Single(line => line.StartsWith("; app = ", StringComparison.Ordinal));

        Assert.Contains($":2: {Note}", Check(example[2..]), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("host=a")]
    [InlineData("host=a,b target_session_attrs=read-write")]
    [InlineData("host=a,b target_session_attrs=any")]
    [InlineData("host=a,b reads=off")]
    [InlineData("host=a,b flavor=cockroachdb")]
    public void An_entry_that_chooses_a_role_or_needs_none_gets_no_note(string keys)
    {
        Assert.DoesNotContain(Note, Check($"app = {keys}"), StringComparison.Ordinal);
        Assert.DoesNotContain(IdleNote, Check($"app = {keys} pool_mode=transaction"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("host=a,b", IdleNote, Note)]
    [InlineData("host=a,b load_balance_hosts=round-robin", Note, IdleNote)]
    [InlineData("host=a,b defaults=pgbouncer", Note, IdleNote)]
    public void In_transaction_pooling_the_note_says_whether_standbys_are_idle(string keys, string note, string other)
    {
        var output = Check($"app = {keys} pool_mode=transaction");

        Assert.Contains(note, output, StringComparison.Ordinal);
        Assert.DoesNotContain(other, output, StringComparison.Ordinal);
    }

    private static string Check(string entry)
    {
        using TempFolder folder = new();
        using StringWriter output = new();
        var path = folder.Write("dcp.ini", $"[databases]\n{entry} user=u\n[pgbouncer]\nauth_type = any\n");
        RootCommand root = new() { CheckCommand.Create() };

        Assert.Equal(0, root.Parse(["check", path]).Invoke(new() { Output = output, Error = output }));
        return output.ToString();
    }
}
