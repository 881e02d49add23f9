using Dcp.SystemTests.Support;
using Dcp.Workload.Database;

namespace Dcp.SystemTests.Demo;

/// <summary>
/// A script in the place of <c>cockroach</c>, which is not available here. It logs its calls, copies certificates that
/// were created before, and its nodes listen on the ports they are given: over HTTPS they report that they are ready,
/// and they forward their SQL port to a PostgreSQL. It tests the handling of processes, ports and files, but not
/// CockroachDB itself.
/// </summary>
internal sealed class FakeCockroach : IDisposable
{
    private const string Script = """
        #!/usr/bin/env python3
        import http.server, os, shutil, socket, ssl, subprocess, sys, threading, time

        HOME, TARGET = "@HOME@", @TARGET@
        arguments = sys.argv[1:]
        options = dict(a[2:].split("=", 1) for a in arguments if a.startswith("--") and "=" in a)
        with open(HOME + "/calls", "a") as log:
            log.write(" ".join(arguments) + "\n")

        def address(text):
            host, port = text.rsplit(":", 1)
            return host, int(port)

        def copy(source, target):
            try:
                while data := source.recv(65536):
                    target.sendall(data)
                target.shutdown(socket.SHUT_WR)
            except OSError:
                pass

        def relay(client):
            try:
                server = socket.create_connection(("127.0.0.1", TARGET))
            except OSError:
                client.close()
                return
            threading.Thread(target=copy, args=(client, server), daemon=True).start()
            copy(server, client)

        class Page(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                body = b"{}" if self.path.startswith("/health") else b"replicas{store=\"1\"} 5\n"
                self.send_response(200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)
            def log_message(self, *_):
                pass

        def start():
            if os.path.exists(HOME + "/broken"):
                sys.exit("no store for you")
            listener = socket.create_server(address(options["listen-addr"]))
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(options["certs-dir"] + "/node.crt", options["certs-dir"] + "/node.key")
            pages = http.server.ThreadingHTTPServer(address(options["http-addr"]), Page)
            pages.socket = context.wrap_socket(pages.socket, server_side=True)
            threading.Thread(target=pages.serve_forever, daemon=True).start()
            def come_up():
                while not os.path.exists(HOME + "/initialized"):
                    time.sleep(0.02)
                with open(options["listening-url-file"], "w") as url:
                    url.write("up")
            threading.Thread(target=come_up, daemon=True).start()
            while True:
                threading.Thread(target=relay, args=(listener.accept()[0],), daemon=True).start()

        command = arguments[0]
        if command == "start":
            start()
        elif command == "cert":
            for name in {"create-ca": ["ca.crt"], "create-node": ["node.crt", "node.key"]}.get(arguments[1], []):
                shutil.copy(HOME + "/" + name, options["certs-dir"] + "/" + name)
        elif command == "init":
            if not os.path.exists(HOME + "/tried"):
                open(HOME + "/tried", "w").close()
                sys.exit("ERROR: node is not listening yet")
            open(HOME + "/initialized", "w").close()
        elif command == "sql":
            with open(options["file"]) as sql, open(HOME + "/calls", "a") as log:
                log.write(sql.read() + "\n")
            if TARGET:
                sys.exit(subprocess.call(["psql", "-qX", "-v", "ON_ERROR_STOP=1", "-h", "127.0.0.1", "-p", str(TARGET), "-U", "postgres",
                    "-d", "defaultdb", "-f", options["file"]]))
        elif command == "version":
            print("v25.2.1")
        """;

    private readonly CertificateFiles _certificates = new();
    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-fake-crdb-").FullName;

    /// <param name="postgresPort">Port of the PostgreSQL behind the nodes; 0 for none.</param>
    public FakeCockroach(int postgresPort = 0)
    {
        Prerequisites.RequireProgram("python3");
        (CertificatePath, KeyPath) = _certificates.Issue("node", ownerOnlyKey: true, CockroachPlan.Addresses);
        File.Copy(_certificates.AuthorityPath, Path.Combine(_directory, "ca.crt"));
        File.Copy(CertificatePath, Path.Combine(_directory, "node.crt"));
        File.Copy(KeyPath, Path.Combine(_directory, "node.key"));
        ProgramPath = Path.Combine(_directory, "cockroach");
        SetPostgresPort(postgresPort);
    }

    public string ProgramPath { get; }

    /// <summary>The certificate of the nodes and of the PostgreSQL behind them.</summary>
    public string CertificatePath { get; }

    public string KeyPath { get; }

    /// <summary>Its calls, one per line, with the SQL it was given.</summary>
    public string CallLog => File.ReadAllText(Path.Combine(_directory, "calls"));

    /// <summary>Makes every later start of a node fail.</summary>
    public void FailNodeStarts() => File.WriteAllText(Path.Combine(_directory, "broken"), "");

    public void SetPostgresPort(int port)
    {
        File.WriteAllText(
            ProgramPath,
            Script
                .Replace("@HOME@", _directory, StringComparison.Ordinal)
                .Replace("@TARGET@", $"{port}", StringComparison.Ordinal)
        );
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(
                ProgramPath,
                UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
            );
    }

    public void Dispose()
    {
        _certificates.Dispose();
        Directory.Delete(_directory, recursive: true);
    }
}
