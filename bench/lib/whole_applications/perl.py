"""Applications in Perl, with DBD::Pg."""

from collections.abc import Mapping

from .application import WorkerApplication
from .packages import PROGRAMS, Debian


class RequestTracker(WorkerApplication):
    name = "rt"
    packages = Debian("request-tracker5 rt5-db-postgresql rt5-standalone")
    check = """SELECT t.subject, a.content, p.name FROM tickets t
               JOIN transactions x ON x.objectid = t.id AND x.type = 'Comment'
               JOIN attachments a ON a.transactionid = x.id
               JOIN objecttopics o ON o.objectid = t.id JOIN topics p ON p.id = o.topic"""
    settings: Mapping[str, str] = {"track_sequences": "always"}

    def install(self) -> None:
        database = {
            "Type": "Pg",
            "Host": "127.0.0.1",
            "Port": self.port,
            "User": "app",
            "Password": "app",
            "Name": "app",
        }
        self.sandbox.write(
            "/etc/request-tracker5/RT_SiteConfig.pm",
            *(f"Set($Database{name}, '{value}');" for name, value in database.items()),
            "Set($rtname, 'example.org'); Set($MailCommand, 'testfile'); Set(%GnuPG, Enable => 0); 1;",
        )
        self.sandbox.run(
            "/usr/sbin/rt-setup-database-5", "--action=init", "--skip-create", "--dba=app", "--dba-password=app"
        )
        self.start_workers("perl", PROGRAMS / "rt.pl")


class Minion(WorkerApplication):
    name = "minion"
    packages = Debian("libminion-perl libmojo-pg-perl")
    check = "SELECT args ->> 0, result #>> '{}', notes ->> 'token' FROM minion_jobs WHERE state = 'finished'"

    def install(self) -> None:
        program = ("perl", PROGRAMS / "minion.pl")
        self.sandbox.run(*program, "minion", "job", "--stats")
        self.sandbox.start(*program, "minion", "worker", "--jobs", 8, "--dequeue-timeout", 1)
        self.start_workers(*program)


APPLICATIONS = (RequestTracker, Minion)
