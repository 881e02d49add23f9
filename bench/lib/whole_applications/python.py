"""Applications in Python, with psycopg2."""

import base64
import json
from collections.abc import Mapping

from .application import SERVICE_PORT, Application, basic_login, expect
from .packages import Debian


class Tryton(Application):
    name = "tryton"
    packages = Debian("tryton-server tryton-modules-party python3-psycopg2")
    check = "SELECT p.name, a.city FROM party_party p JOIN party_address a ON a.party = p.id"

    def install(self) -> None:
        database = ("[database]", f"uri = {self.url.removesuffix('app')}")
        config = self.sandbox.write("trytond.conf", *database, "[web]", f"listen = 127.0.0.1:{SERVICE_PORT}")
        self.sandbox.environment["TRYTONPASSFILE"] = str(self.sandbox.write("password", "a-long-password"))
        options = ("--update", "party", "--activate-dependencies", "--email", "admin@example.org")
        self.sandbox.run("/usr/bin/trytond-admin", "-c", config, "-d", "app", *options)
        self.sandbox.serve(SERVICE_PORT, "/usr/bin/trytond", "-c", config, "-d", "app")
        user, session = json.loads(self.call("common.db.login", "admin", {"password": "a-long-password"}))["result"][:2]
        self.headers = {"Authorization": "Session " + base64.b64encode(f"admin:{user}:{session}".encode()).decode()}

    def call(self, method: str, *parameters: object) -> str:
        answer = self.request("POST", "/app/", {"id": 1, "method": method, "params": parameters})
        expect('"result"', answer)
        return answer

    def visit(self, user: int, token: str) -> None:
        created = self.call(
            "model.party.party.create", [{"name": token, "addresses": [["create", [{"city": token}]]]}], {}
        )
        expect(token, self.call("model.party.party.read", json.loads(created)["result"], ["name"], {}))


class Mailman(Application):
    name = "mailman"
    packages = Debian("mailman3 python3-psycopg2")
    headers = basic_login("restadmin", "restpass")
    check = """SELECT l.list_name, a.display_name FROM mailinglist l JOIN member m USING (list_id)
               JOIN address a ON a.id = m.address_id"""

    def install(self) -> None:
        config = self.sandbox.write(
            "mailman.cfg",
            "[mailman]\nlayout: here",
            f"[database]\nclass: mailman.database.postgresql.PostgreSQLDatabase\nurl: {self.url}",
            f"[webservice]\nhostname: 127.0.0.1\nport: {SERVICE_PORT}\nworkers: 8",
            "[mta]\nincoming: mailman.mta.null.NullMTA",
        )
        # The first process that connects creates the schema.
        self.sandbox.serve(SERVICE_PORT, "/usr/lib/mailman3/bin/runner", "-C", config, "--runner=rest:0:1")
        self.request("POST", "/3.1/domains", {"mail_host": "example.org"})

    def visit(self, user: int, token: str) -> None:
        self.request("POST", "/3.1/lists", {"fqdn_listname": f"{token}@example.org"})
        member = {"list_id": f"{token}.example.org", "subscriber": f"{token}@example.com", "display_name": token}
        approval = dict.fromkeys(("pre_verified", "pre_confirmed", "pre_approved"), "true")
        self.request("POST", "/3.1/members", member | approval)
        expect(member["subscriber"], self.request("GET", f"/3.1/lists/{token}.example.org/roster/member"))


class JupyterHub(Application):
    name = "jupyterhub"
    packages = Debian("jupyterhub python3-psycopg2")
    headers: Mapping[str, str] = {"Authorization": "token a-long-token"}
    check = """SELECT u.name, g.name, t.note FROM users u JOIN user_group_map m ON m.user_id = u.id
               JOIN groups g ON g.id = m.group_id JOIN api_tokens t ON t.user_id = u.id"""

    def install(self) -> None:
        hub = {
            "db_url": self.url,
            "ip": "127.0.0.1",
            "hub_port": SERVICE_PORT,
            "authenticator_class": "null",
            "services": [{"name": "registrar", "admin": True, "api_token": "a-long-token"}],
        }
        # The hub would start its proxy outside the sandbox's process groups.
        self.sandbox.environment |= {"NODE_PATH": "/usr/share/nodejs", "CONFIGPROXY_AUTH_TOKEN": "a-long-token"}
        self.sandbox.serve(8001, "configurable-http-proxy", "--ip=127.0.0.1", "--api-ip=127.0.0.1", "--api-port=8001")
        config = self.sandbox.write("hub.json", json.dumps({"JupyterHub": hub, "Proxy": {"should_start": False}}))
        self.sandbox.serve(SERVICE_PORT, "/usr/bin/jupyterhub", "-f", config)

    def visit(self, user: int, token: str) -> None:
        self.request("POST", f"/hub/api/users/{token}")
        self.request("POST", f"/hub/api/groups/{token}", {"users": [token]})
        self.request("POST", f"/hub/api/users/{token}/tokens", {"note": token})
        expect(f'"groups": ["{token}"]', self.request("GET", f"/hub/api/users/{token}"))


APPLICATIONS = (Tryton, Mailman, JupyterHub)
