"""Applications in PHP. Each request has its own database connection."""

import json
from collections.abc import Mapping
from urllib.parse import urlencode

from .application import SERVICE_PORT, USERS, Application, basic_login, expect
from .packages import PROGRAMS, Debian


class PhpApplication(Application):
    def enable_extensions(self) -> None:
        """Does the work of the packages' installation scripts."""
        names = sorted(path.stem for path in self.files.glob("usr/lib/php/*/*.so"))
        ini = self.sandbox.write("php/extensions.ini", *(f"extension={name}" for name in names))
        self.sandbox.environment |= {"PHP_INI_SCAN_DIR": f":{ini.parent}", "PHP_CLI_SERVER_WORKERS": str(USERS)}

    def serve(self, root: str) -> None:
        self.sandbox.serve(SERVICE_PORT, "php", "-S", f"127.0.0.1:{SERVICE_PORT}", "-t", root)


class Roundcube(PhpApplication):
    name = "roundcube"
    packages = Debian("roundcube-core roundcube-pgsql")
    check = """SELECT u.username, g.name, c.name FROM users u JOIN contactgroups g USING (user_id)
               JOIN contactgroupmembers USING (contactgroup_id) JOIN contacts c USING (contact_id)"""
    settings: Mapping[str, str] = {"track_sequences": "always"}

    def install(self) -> None:
        self.enable_extensions()
        url = self.url.replace("postgresql", "pgsql")
        self.sandbox.write("/etc/roundcube/config.inc.php", f"<?php $config['db_dsnw'] = '{url}';")
        self.sandbox.run("php", PROGRAMS / "roundcube.php", "--install")

    def visit(self, user: int, token: str) -> None:
        self.sandbox.run("php", PROGRAMS / "roundcube.php", token)


class MediaWiki(PhpApplication):
    name = "mediawiki"
    packages = Debian("mediawiki")
    settings: Mapping[str, str] = {"reserve_pool_size": "8", "reserve_pool_timeout": "0.1"}
    check = """SELECT lower(page_title), comment_text, lower(pl_title) FROM mediawiki.page
               JOIN mediawiki.revision_comment_temp ON revcomment_rev = page_latest
               JOIN mediawiki.comment ON comment_id = revcomment_comment_id
               JOIN mediawiki.pagelinks ON pl_from = page_id"""
    root = "/usr/share/mediawiki"

    def install(self) -> None:
        self.enable_extensions()
        database = f"--dbtype=postgres --dbserver=127.0.0.1 --dbport={self.port} --dbname=app --dbuser=app --dbpass=app"
        site = f"--confpath=/etc/mediawiki --server=http://127.0.0.1:{SERVICE_PORT} --pass=a-long-password Wiki Admin"
        self.sandbox.run("php", f"{self.root}/maintenance/install.php", *database.split(), *site.split())
        with open("/etc/mediawiki/LocalSettings.php", "a") as settings:
            settings.write("$wgRateLimits = [];\n$wgShowExceptionDetails = true;\n")
        self.serve(self.root)

    def visit(self, user: int, token: str) -> None:
        edit = urlencode({"title": token, "text": f"See [[Help:{token}]].", "summary": token, "token": "+\\"})
        expect(
            "Success",
            self.request("POST", "/api.php?action=edit&format=json", edit, "application/x-www-form-urlencoded"),
        )
        page = self.request("GET", f"/api.php?action=query&format=json&prop=revisions&rvprop=content&titles={token}")
        expect(json.dumps(f"See [[Help:{token}]]."), page)

    def finish(self) -> None:
        self.sandbox.run("php", f"{self.root}/maintenance/runJobs.php")


class PostfixAdmin(PhpApplication):
    name = "postfixadmin"
    packages = Debian("postfixadmin")
    check = """SELECT d.description, m.name, split_part(a.goto, '@', 1) FROM domain d JOIN mailbox m USING (domain)
               JOIN alias a ON a.address = m.username"""

    def install(self) -> None:
        self.enable_extensions()
        database = {
            "type": "pgsql",
            "host": "127.0.0.1",
            "port": self.port,
            "user": "app",
            "password": "app",
            "name": "app",
        }
        self.sandbox.write(
            "/etc/postfixadmin/config.local.php",
            "<?php $CONF['configured'] = true; $CONF['emailcheck_resolve_domain'] = 'NO';",
            *(f"$CONF['database_{name}'] = '{value}';" for name, value in database.items()),
        )
        self.sandbox.write(
            "/etc/postfixadmin/dbconfig.inc.php",
            "<?php $dbtype = $dbserver = $dbport = $dbuser = $dbpass = $dbname = '';",
        )
        self.sandbox.run("php", "/usr/share/postfixadmin/public/upgrade.php")

    def visit(self, user: int, token: str) -> None:
        domain, password = f"{token}.example.org", "--password secret123 --password2 secret123"
        for command in (
            f"domain add {domain} --description {token}",
            f"mailbox add {token}@{domain} --name {token} {password} --welcome_mail 0",
        ):
            expect(
                "has been added",
                self.sandbox.run("php", "/usr/share/postfixadmin/scripts/postfixadmin-cli.php", *command.split()),
            )


class Davical(PhpApplication):
    name = "davical"
    packages = Debian("davical")
    headers = basic_login("admin", "nimda")
    check = """SELECT split_part(c.dav_name, '/', 3), i.summary, substring(d.caldav_data, 'UID:(\\w+)')
               FROM collection c JOIN caldav_data d USING (collection_id) JOIN calendar_item i USING (dav_id)"""

    def install(self) -> None:
        """Follows create-database.sh, except that the role and the database already exist."""
        self.enable_extensions()
        awl, dba = "/usr/share/awl/dba", "/usr/share/davical/dba"
        for script in (f"{awl}/awl-tables.sql", f"{awl}/schema-management.sql", f"{dba}/davical.sql"):
            self.sandbox.run("psql", "-Xq", self.url, "-f", script)
        names = [f"--{option}=app" for option in ("dbname", "dbuser", "dbpass", "appuser", "owner")]
        self.sandbox.run(
            f"{dba}/update-davical-database", "--dbhost=127.0.0.1", f"--dbport={self.port}", "--nopatch", *names
        )
        self.sandbox.run("psql", "-Xq", self.url, "-f", f"{dba}/base-data.sql")
        connection = f"dbname=app host=127.0.0.1 port={self.port} user=app password=app"
        self.sandbox.write("/etc/davical/config.php", f"<?php $c->pg_connect[] = '{connection}';")
        self.serve("/usr/share/davical/htdocs")

    def visit(self, user: int, token: str) -> None:
        calendar = f"/caldav.php/admin/{token}/"
        event = f"BEGIN:VEVENT UID:{token} SUMMARY:{token} DTSTART:20270104T090000Z DURATION:PT1H END:VEVENT"
        text = f"BEGIN:VCALENDAR VERSION:2.0 {event} END:VCALENDAR ".replace(" ", "\r\n")
        self.request("MKCALENDAR", calendar)
        self.request("PUT", f"{calendar}event.ics", text, "text/calendar")
        expect(f"SUMMARY:{token}", self.request("GET", f"{calendar}event.ics"))


APPLICATIONS = (Roundcube, MediaWiki, PostfixAdmin, Davical)
