"""A job server and an event store in .NET, with Npgsql. Each needs a small web service as its host."""

from .application import SERVICE_PORT, Application, expect
from .packages import NuGet


class HostedApplication(Application):
    def install(self) -> None:
        database = f"Host=127.0.0.1;Port={self.port};Database=app;Username=app;Password=app"
        options = (f"--urls=http://127.0.0.1:{SERVICE_PORT}", f"--database={database}")
        self.sandbox.serve(SERVICE_PORT, "dotnet", self.files / f"bin/{self.name}-host.dll", *options)

    def visit(self, user: int, token: str) -> None:
        expect(token, self.request("POST", f"/{token}"))


class Hangfire(HostedApplication):
    name = "hangfire"
    packages = NuGet("hangfire-host.cs")
    check = """SELECT substring(j.arguments::text, 'visit\\d+'), substring(s.data::text, 'visit\\d+')
               FROM hangfire.job j JOIN hangfire.state s ON s.jobid = j.id AND s.name = 'Succeeded'"""


class Marten(HostedApplication):
    name = "marten"
    packages = NuGet("marten-host.cs")
    check = """SELECT d.data ->> 'Token', e.data ->> 'Token' FROM mt_doc_order d
               JOIN mt_events e ON e.stream_id = (d.data ->> 'Stream')::uuid AND e.version = 2"""


APPLICATIONS = (Hangfire, Marten)
