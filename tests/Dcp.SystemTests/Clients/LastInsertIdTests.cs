using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Clients;

/// <summary>Drivers that ask for the id of an INSERT in a later transaction.</summary>
public sealed class LastInsertIdTests(PostgresFixture postgres)
{
    private const string PerlScript = """
        use DBI;
        my $c = DBI->connect($ARGV[0], $ARGV[1], $ARGV[2], {RaiseError => 1, AutoCommit => 0});
        $c->do("create table t(id serial primary key, n int)");
        for my $n (1 .. 40) {
            $c->do("insert into t(n) values (?)", undef, $n);
            $c->commit;
            my $id = $c->last_insert_id(undef, undef, "t", undef);
            $id == $n or die "got $id for row $n";
            $c->commit;
        }
        print "done";
        """;

    /// <summary>Each INSERT has a new connection, as each request of a PHP application has.</summary>
    private const string PhpScript = """
        for ($n = 0; $n < 40; $n++) {
            $c = new PDO($argv[1], $argv[2], $argv[3]);
            $insert = $c->prepare("insert into t(n) values (?) returning id");
            $insert->execute([$n]);
            if ($c->lastInsertId() != $insert->fetchColumn()) exit("wrong id");
        }
        echo "done";
        """;

    [Fact]
    public async Task DBD_Pg_gets_its_id_after_a_commit()
    {
        await using var pooler = await DriverTestPooler.StartAsync(
            postgres,
            ("server_round_robin", 1),
            ("track_sequences", "always")
        );

        var result = await Tool.RunAsync("perl", ["-", .. GetArguments("dbi:Pg", pooler)], input: PerlScript);

        Assert.Equal("done", result.EnsureSuccess().Output);
    }

    [Fact]
    public async Task PDO_gets_its_id_while_more_clients_write_than_the_pool_has_servers()
    {
        await using var pooler = await DriverTestPooler.StartAsync(postgres, ("track_sequences", "always"));
        (await Tool.PsqlAsync(pooler.Uri, "create table t(id serial, n int)")).EnsureSuccess();
        string[] arguments = ["-r", PhpScript, .. GetArguments("pgsql", pooler)];

        var results = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Tool.RunAsync("php", arguments)));

        Assert.All(results, result => Assert.Equal("done", result.EnsureSuccess().Output));
    }

    private static string[] GetArguments(string scheme, DriverTestPooler pooler) =>
        [$"{scheme}:host=127.0.0.1;port={pooler.Port};dbname={pooler.Database}", Users.Scram, Users.Password];
}
