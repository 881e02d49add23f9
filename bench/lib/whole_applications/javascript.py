"""Applications in JavaScript, with node-postgres."""

import json
from collections.abc import Mapping

from .application import SERVICE_PORT, Application, expect
from .packages import Npm
from .sandbox import StepError, wait_until


class ParseServer(Application):
    name = "parse"
    packages = Npm("parse-server@7.5.2")
    headers: Mapping[str, str] = {"X-Parse-Application-Id": "shop", "X-Parse-Master-Key": "secret"}
    check = 'SELECT p.text, c.text FROM "Post" p JOIN "Comment" c ON c.post = p."objectId"'

    def install(self) -> None:
        url = f"{self.url}?ssl=true&rejectUnauthorized=false"
        options = f"--appId shop --masterKey secret --host 127.0.0.1 --port {SERVICE_PORT} --databaseURI {url}"
        self.sandbox.serve(SERVICE_PORT, self.files / "node_modules/.bin/parse-server", *options.split())
        text, post = {"type": "String"}, {"type": "Pointer", "targetClass": "Post"}
        self.request("POST", "/parse/schemas/Post", {"fields": {"text": text}})
        self.request("POST", "/parse/schemas/Comment", {"fields": {"text": text, "post": post}})

    def visit(self, user: int, token: str) -> None:
        post = json.loads(self.request("POST", "/parse/classes/Post", {"text": token}))
        pointer = {"__type": "Pointer", "className": "Post", "objectId": post["objectId"]}
        comment = json.loads(self.request("POST", "/parse/classes/Comment", {"text": token, "post": pointer}))
        expect(token, self.request("GET", f"/parse/classes/Comment/{comment['objectId']}?include=post"))


class Unleash(Application):
    name = "unleash"
    packages = Npm("unleash-server@6.4.1")
    headers: Mapping[str, str] = {"Authorization": "*:*.secret"}
    check = """SELECT f.name, s.title, e.data ->> 'name' FROM features f
               JOIN feature_strategies s ON s.feature_name = f.name
               JOIN events e ON e.feature_name = f.name AND e.type = 'feature-created'"""

    def install(self) -> None:
        self.sandbox.environment |= {
            "DATABASE_URL": self.url,
            "DATABASE_SSL": json.dumps({"rejectUnauthorized": False}),
            "DATABASE_POOL_MAX": "20",
            "HTTP_HOST": "127.0.0.1",
            "HTTP_PORT": str(SERVICE_PORT),
            "INIT_ADMIN_API_TOKENS": self.headers["Authorization"],
            **dict.fromkeys(("CHECK_VERSION", "SEND_TELEMETRY"), "false"),
        }
        self.sandbox.serve(SERVICE_PORT, "node", self.files / "node_modules/unleash-server/dist/server.js")
        wait_until(self.accepts_token, "Unleash's token")

    def accepts_token(self) -> bool:
        """Unleash creates its first token in the background, and may listen before that."""
        try:
            self.request("GET", "/api/admin/projects")
        except StepError:
            return False
        return True

    def visit(self, user: int, token: str) -> None:
        features = "/api/admin/projects/default/features"
        self.request("POST", features, {"name": token})
        self.request(
            "POST", f"{features}/{token}/environments/development/strategies", {"name": "default", "title": token}
        )
        expect(f'"title":"{token}"', self.request("GET", f"{features}/{token}"))


APPLICATIONS = (ParseServer, Unleash)
