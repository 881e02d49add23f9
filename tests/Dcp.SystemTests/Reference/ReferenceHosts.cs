using System.Text.Json;
using Dcp.SystemTests.Cluster;
using Dcp.SystemTests.Packaging;
using Dcp.SystemTests.Runbook;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Reference;

/// <summary>
/// Two whole hosts with the manual's names and addresses. One has dcp's package and Prometheus. The other has a
/// primary, a standby and the clients. All certificates come from an intermediate authority.
/// </summary>
internal sealed class ReferenceHosts : IAsyncDisposable
{
    /// <summary>
    /// capacity.md estimates 52 MB for 1,000 clients with TLS, and asks for a limit of three times that. The heap gets
    /// three quarters of a limit. These hosts have no memory controller.
    /// </summary>
    internal const long HeapLimit = 3 * 52 * 3 / 4 * 1024 * 1024;

    private const string Image = "bookworm-monitored";

    private const string PrepareDatabaseScript = """
        systemctl disable --now pgbouncer prometheus
        ip address add 10.0.0.12/24 dev eth0
        echo '10.0.0.1 db.example' >>/etc/hosts
        mkdir /certs && cd /certs
        issue() {
            openssl req -config /dev/null -x509 -newkey rsa:2048 -nodes -days 90 -subj "/CN=$1" -keyout "$1.key" -out "$1.crt" \
                -addext "$2" ${3:+-CA "$3.crt" -CAkey "$3.key"}
        }
        issue ca basicConstraints=critical,CA:TRUE
        issue intermediate basicConstraints=critical,CA:TRUE ca
        issue dcp subjectAltName=DNS:db.example intermediate
        issue db subjectAltName=DNS:db1.example,IP:10.0.0.11,IP:10.0.0.12 intermediate
        cat intermediate.crt | tee -a dcp.crt >>db.crt
        chown postgres db.key

        version=$(ls /etc/postgresql)
        runuser -u postgres -- psql -qc "create role app login password 'secret'" -c 'create database app owner app' \
            -c "create role dcp_check login password 'change-me'"
        pg_createcluster "$version" standby
        rm -r "/var/lib/postgresql/$version/standby"
        runuser -u postgres -- pg_basebackup -R -c fast -D "/var/lib/postgresql/$version/standby"
        configure() {
            printf '%s\n' "listen_addresses = '$2'" 'port = 5432' "unix_socket_directories = '$3'" 'ssl = on' \
                "ssl_cert_file = '/certs/db.crt'" "ssl_key_file = '/certs/db.key'" >>"/etc/postgresql/$version/$1/postgresql.conf"
            echo 'hostssl all all all scram-sha-256' >>"/etc/postgresql/$version/$1/pg_hba.conf"
            systemctl restart "postgresql@$version-$1"
        }
        configure main 10.0.0.11 /var/run/postgresql
        configure standby 10.0.0.12 /tmp
        """;

    private static readonly string s_preparePoolerScript = $"""
        systemctl disable --now pgbouncer postgresql
        echo '10.0.0.11 db1.example' >>/etc/hosts
        mkdir /etc/systemd/system/dcp.service.d
        printf '[Service]\nEnvironment=DOTNET_GCHeapHardLimit={HeapLimit:x}\n' >/etc/systemd/system/dcp.service.d/memory.conf
        apt-get install -y /srv/dcp_new.deb
        echo '"app" "secret"' >>/etc/dcp/userlist.txt
        install -d -m 750 -g dcp /etc/dcp/certs
        install -m 640 -g dcp /srv/dcp.crt /srv/dcp.key /srv/ca.crt /etc/dcp/certs/
        """;

    private string _token = "";

    internal DebianHost Pooler { get; private set; } = null!;

    internal DebianHost Database { get; private set; } = null!;

    /// <summary>Boots the hosts, installs the package, and saves the file as /etc/dcp/dcp.ini.</summary>
    internal async Task InstallAsync(string file)
    {
        var package = await DebianPackages.FindAsync("dcp");
        Database = await DebianHost.StartAsync(Image);
        Pooler = await DebianHost.StartAsync(Image);
        await Database.ConnectNetworkAsync(Database, "10.0.0.11/24");
        await Pooler.ConnectNetworkAsync(Database, "10.0.0.1/24");
        await Database.RunAsync($"set -e; cd /\n{PrepareDatabaseScript}");
        foreach (var name in (string[])["ca.crt", "dcp.crt", "dcp.key"])
            await WriteAsync($">/srv/{name}", await Database.RunAsync($"cat /certs/{name}"));
        await Pooler.CopyAsync(package, "/srv/dcp_new.deb");
        await Pooler.RunAsync($"set -e\n{s_preparePoolerScript}");
        await WriteAsync(">/etc/dcp/dcp.ini", file);
        // Unless the file makes this user an administrator, dcp check expects a role in the database.
        if (file.Contains("admin_users = admin", StringComparison.Ordinal))
            await Pooler.RunAsync("""echo '"admin" "secret"' >>/etc/dcp/userlist.txt""");
    }

    /// <summary>Runs the commands of a step in production.md.</summary>
    internal Task<ToolResult> TryStepAsync(string heading) =>
        Pooler.TryRunAsync(
            $"set -e; exec 2>&1; export PGPASSWORD=secret\n{OperatedSite.GetSample("production.md", heading).Text}"
        );

    /// <summary>Follows monitoring.md, with the package's rules.</summary>
    internal async Task ConnectPrometheusAsync()
    {
        var secrets = (await Pooler.RunAsync(GetSample("sh"))).Split(' ', '\n');
        _token = secrets[1];
        await WriteAsync(">>/etc/dcp/dcp.ini", GetSample("ini").Replace("HASH", secrets[3], StringComparison.Ordinal));
        await WriteAsync(
            ">/etc/prometheus/prometheus.yml",
            GetSample("yaml").Replace("TOKEN", _token, StringComparison.Ordinal)
        );
        await Pooler.RunAsync(
            "systemctl reload dcp && cp /usr/share/doc/dcp/docs/grafana/alerts.yml /etc/prometheus && "
                + "systemctl restart prometheus"
        );
        await WaitForSeriesAsync($"dcp_memory_limit_bytes == {HeapLimit}");

        static string GetSample(string language) =>
            OperatedSite.GetSample("monitoring.md", "Prometheus", language).Text;
    }

    /// <summary>Reads a path of dcp's [web].</summary>
    internal Task<string> GetAsync(string path) =>
        Pooler.RunAsync(
            $"curl -sSf {(_token == "" ? "" : $"-H 'Authorization: Bearer {_token}'")} http://127.0.0.1:8404{path}"
        );

    /// <summary>The labels of the series in Prometheus' result; null while it does not answer.</summary>
    internal async Task<string[]?> QueryAsync(string expression)
    {
        var reply = await Pooler.TryRunAsync(
            $"curl -sf 'http://127.0.0.1:9090/api/v1/query?query={Uri.EscapeDataString(expression)}'"
        );
        if (reply.ExitCode != 0)
            return null;
        using var document = JsonDocument.Parse(reply.Output);
        var result = document.RootElement.GetProperty("data").GetProperty("result");
        return [.. result.EnumerateArray().Select(series => $"{series.GetProperty("metric")}")];
    }

    internal Task WaitForSeriesAsync(string expression) =>
        Eventually.MatchAsync(
            () => QueryAsync(expression),
            series => series is [_, ..],
            () => expression,
            seconds: 240
        );

    /// <summary>Installs the package again with a higher version, and waits until the old process has ended.</summary>
    internal async Task UpgradeAsync()
    {
        var oldPid = await Pooler.RunAsync("systemctl show --property MainPID --value dcp");
        await Pooler.RunAsync($"{RunbookHosts.RaiseVersionScript}\napt-get install -y ./dcp_new.deb");
        await Eventually.TrueAsync(
            async () => (await Pooler.TryRunAsync($"[ ! -e /proc/{oldPid} ]")).ExitCode == 0,
            seconds: 120
        );
    }

    /// <summary>The log is deleted with its host, so its warnings go to the test's output.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Pooler is not null)
        {
            var log = await Pooler.TryRunAsync("journalctl -u dcp -o cat | grep -E 'WARNING|ERROR|FATAL' | tail -n 40");
            TestContext.Current.TestOutputHelper?.WriteLine($"== dcp's log\n{log.Output}");
            await Pooler.DisposeAsync();
        }

        if (Database is not null)
            await Database.DisposeAsync();
    }

    private Task<string> WriteAsync(string redirection, string text) =>
        Pooler.RunAsync($"cat {redirection} <<'END OF FILE'\n{text}\nEND OF FILE");
}
