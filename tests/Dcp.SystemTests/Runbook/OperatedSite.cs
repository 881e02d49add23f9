using System.Text.RegularExpressions;
using Dcp.SystemTests.Support;
using Dcp.Tests.Conventions;

namespace Dcp.SystemTests.Runbook;

/// <summary>
/// A pooler's files and its databases, on which the manual's commands run. One directory stands for /etc/dcp and
/// /etc/pgbouncer. Shell functions stand for the editor and systemd, which DebianPackageTests covers.
/// </summary>
internal sealed class OperatedSite : IAsyncDisposable
{
    internal const string User = "app";

    private const string Prelude = """
        set -e; cd "$SITE"; PATH=$SITE/bin:$PATH
        editor() { cp "$1.edited" "$1"; }
        runuser() { shift 3; if [ "$UID" = 0 ]; then command runuser -u postgres -- "$@"; else "$@"; fi; }
        dcp-as-pgbouncer() { sh "$ROOT/packaging/debian/dcp-as-pgbouncer" "$@"; }
        systemctl() {
            if [ "$1" = start ]; then runuser -u postgres -- /usr/sbin/pgbouncer -d "$SITE/dcp.ini"; return; fi
            runuser -u postgres -- dcp admin --config dcp.ini SHUTDOWN
            while [ -e pid ]; do sleep 0.1; done
        }

        """;

    private readonly SharedTempDirectory _directory = new();
    private readonly CertificateFiles _certificates = new();
    private readonly List<PostgresServer> _servers = [];

    internal int Port { get; } = Ports.Reserve();

    internal int StepNumber { get; set; }

    /// <summary>The password that the application uses.</summary>
    internal string Password { get; set; } = "first";

    internal PostgresServer Primary { get; private set; } = null!;

    /// <summary>The keys of the entry "app" at the next edit.</summary>
    internal OrderedDictionary<string, string> Entry { get; } = [];

    /// <summary>Further lines of [pgbouncer] at the next edit.</summary>
    internal string DcpSettings { get; set; } = "";

    internal string Log => File.Exists(_directory["log"]) ? File.ReadAllText(_directory["log"]) : "";

    /// <summary>Starts a database, and PgBouncer in session pooling.</summary>
    internal async Task StartAsync()
    {
        Prerequisites.RequirePackages("pgbouncer");

        // A standby receives only what has been flushed.
        PostgresOptions options = new()
        {
            Hba = PostgresOptions.HbaForStandbys,
            Settings = new Dictionary<string, string> { ["synchronous_commit"] = "on" },
        };
        _servers.Add(Primary = await PostgresServer.StartAsync(options));
        await QueryAsync(
            Primary,
            $"create role {User} login password '{Password}'; create table tokens (token text); grant all on tokens to {User}"
        );
        Directory.CreateDirectory(_directory["certs"]);
        await DcpBinary.GetPathAsync();
        DcpBinary.CopyTo(Directory.CreateDirectory(_directory["bin"]).FullName);
        IssueCertificate("first", suffix: "");
        PlanUserList(Password);
        SetHosts(Primary);
        await RunScriptAsync("editor dcp.ini; editor userlist.txt; systemctl start pgbouncer");
        await Eventually.TrueAsync(() => Ports.IsListeningAsync(Port));
    }

    internal static async Task<string?> QueryAsync(PostgresServer server, string sql)
    {
        await using var connection = await server.ConnectAsync("app", Users.Admin);
        return await connection.ScalarAsync(sql);
    }

    internal static Sample GetSample(string page, string heading, string language = "sh", int block = 0)
    {
        var sections = Regex.Split(
            File.ReadAllText(Path.Combine(DcpBinary.Root, "docs", page)),
            "^#+ ",
            RegexOptions.Multiline
        );
        return Sample
            .Parse(page, sections.Single(text => text.StartsWith($"{heading}\n", StringComparison.Ordinal)))
            .Where(sample => sample.Language == language)
            .ElementAt(block);
    }

    /// <summary>Runs a block of commands under a heading of the manual.</summary>
    internal Task<ToolResult> RunAsync(string page, string heading, int block = 0) =>
        RunScriptAsync(
            GetSample(page, heading, block: block)
                .Text.Replace("/etc/pgbouncer/pgbouncer.ini", "$SITE/dcp.ini", StringComparison.Ordinal)
                .Replace("/var/run/postgresql/pgbouncer.pid", "$SITE/pid", StringComparison.Ordinal)
                .Replace("/etc/dcp", "$SITE", StringComparison.Ordinal)
        );

    internal async Task<ToolResult> RunScriptAsync(string script)
    {
        await File.WriteAllTextAsync(_directory["dcp.ini.edited"], FormatConfig());
        Dictionary<string, string> environment = new() { ["SITE"] = _directory.Path, ["ROOT"] = DcpBinary.Root };
        return (await Tool.RunAsync("bash", ["-c", Prelude + script], environment: environment)).EnsureSuccess();
    }

    internal void SetHosts(params PostgresServer[] hosts) =>
        (Entry["host"], Entry["port"]) = (
            string.Join(',', hosts.Select(_ => "127.0.0.1")),
            string.Join(',', hosts.Select(host => host.Port))
        );

    /// <summary>Copies the keys of the last line for "app" in this text.</summary>
    internal void PasteEntry(string text)
    {
        foreach (var pair in text.Split("\napp = ")[^1].Split('\n')[0].Split(' ').Select(word => word.Split('=')))
            Entry[pair[0]] = pair[1];
    }

    internal void PlanUserList(string password) =>
        File.WriteAllText(_directory["userlist.txt.edited"], $"\"{User}\" \"{password}\"\n");

    internal void IssueCertificate(string name, string suffix)
    {
        var (certificate, key) = _certificates.Issue(name);
        File.Copy(certificate, _directory[$"certs/dcp.crt{suffix}"]);
        File.Copy(key, _directory[$"certs/dcp.key{suffix}"]);
    }

    internal async Task<PostgresServer> AddStandbyAsync()
    {
        _servers.Add(await Primary.StartStandbyAsync());
        await Eventually.EqualAsync("streaming", () => QueryAsync(Primary, "select state from pg_stat_replication"));
        return _servers[^1];
    }

    internal Task PromoteAsync(PostgresServer standby) => (Primary = standby).PromoteAsync();

    public async ValueTask DisposeAsync()
    {
        // Older processes end with the one that has taken them over. A stale file may name an unrelated process.
        await RunScriptAsync("""if grep -qsF "$SITE" "/proc/$(cat pid)/cmdline"; then kill -KILL "$(cat pid)"; fi""");
        foreach (var server in _servers)
            await server.DisposeAsync();
        _certificates.Dispose();
        _directory.Dispose();
    }

    private string FormatConfig() =>
        $"""
            [databases]
            app = {string.Join(' ', Entry.Select(pair => $"{pair.Key}={pair.Value}"))}
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = {Port}
            unix_socket_dir = {_directory.Path}
            pidfile = {_directory["pid"]}
            logfile = {_directory["log"]}
            auth_type = scram-sha-256
            auth_file = {_directory["userlist.txt"]}
            client_tls_sslmode = allow
            client_tls_cert_file = {_directory["certs/dcp.crt"]}
            client_tls_key_file = {_directory["certs/dcp.key"]}
            server_login_retry = 1
            {DcpSettings}

            """;
}
