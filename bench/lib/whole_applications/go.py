"""Applications in Go."""

import json
import shutil

from .application import SERVICE_PORT, Application, expect
from .packages import Conda


class Gitea(Application):
    name = "gitea"
    packages = Conda("gitea=1.25.5")
    check = """SELECT i.name, c.content, l.name FROM issue i JOIN comment c ON c.issue_id = i.id AND c.type = 0
               JOIN issue_label x ON x.issue_id = i.id JOIN label l ON l.id = x.label_id"""

    def install(self) -> None:
        config = self.sandbox.write(
            "app.ini",
            f"RUN_USER = postgres\nWORK_PATH = {self.sandbox.directory}",
            f"[database]\nDB_TYPE = postgres\nHOST = 127.0.0.1:{self.port}\nNAME = app\nUSER = app\nPASSWD = app",
            "SSL_MODE = require",
            f"[server]\nHTTP_ADDR = 127.0.0.1\nHTTP_PORT = {SERVICE_PORT}\nDISABLE_SSH = true",
            "[security]\nINSTALL_LOCK = true",
            "[indexer]\nISSUE_INDEXER_TYPE = db",
            "[cron.update_checker]\nENABLED = false",
        )
        # Gitea refuses to run as root, and another account may be unable to reach the checkout.
        shutil.chown(config, "postgres")
        gitea = (shutil.copy(self.files / "bin/gitea", self.sandbox.directory), "--config", config)
        self.sandbox.run(*gitea, "migrate", user="postgres")
        account = "admin user create --username ann --password a-long-password --email ann@example.org --access-token"
        output = self.sandbox.run(*gitea, *account.split(), user="postgres")
        self.headers = {"Authorization": "token " + output.split("created... ")[1].split()[0]}
        self.sandbox.serve(SERVICE_PORT, *gitea, "web", user="postgres")
        self.request("POST", "/api/v1/user/repos", {"name": "shop"})

    def visit(self, user: int, token: str) -> None:
        repository = "/api/v1/repos/ann/shop"
        label = json.loads(self.request("POST", f"{repository}/labels", {"name": token, "color": "#336791"}))
        issue = json.loads(self.request("POST", f"{repository}/issues", {"title": token, "labels": [label["id"]]}))
        comments = f"{repository}/issues/{issue['number']}/comments"
        self.request("POST", comments, {"body": token})
        expect(token, self.request("GET", comments))


class SeaweedFs(Application):
    name = "seaweedfs"
    packages = Conda("seaweedfs=4.18")
    check = "SELECT name, split_part(directory, '/', 3) FROM filemeta WHERE directory LIKE '/files/%'"

    def install(self) -> None:
        # This is the table of `weed scaffold -config=filer`.
        columns = (
            "dirhash BIGINT, name VARCHAR(65535), directory VARCHAR(65535), meta bytea, PRIMARY KEY (dirhash, name)"
        )
        upsert = 'INSERT INTO "%s" (dirhash, name, directory, meta) VALUES ($1, $2, $3, $4) ON CONFLICT (dirhash, name)'
        store = {
            "enabled": True,
            "createTable": f'CREATE TABLE IF NOT EXISTS "%s" ({columns})',
            "enableUpsert": True,
            "upsertQuery": f"{upsert} DO UPDATE SET meta = EXCLUDED.meta",
            "hostname": "127.0.0.1",
            "port": self.port,
            "sslmode": "require",
            "connection_max_idle": 10,
            **dict.fromkeys(("username", "password", "database"), "app"),
        }
        self.sandbox.write(
            "filer.toml", "[postgres2]", *(f"{key} = {json.dumps(value)}" for key, value in store.items())
        )
        options = "-ip=127.0.0.1 -dir=. -master.peers=none -volume.port=8090"
        options += f" -filer -filer.port={SERVICE_PORT} -filer.saveToFilerLimit=1024"
        self.sandbox.serve(SERVICE_PORT, self.files / "bin/weed", "server", *options.split())

    def visit(self, user: int, token: str) -> None:
        self.request("PUT", f"/files/{token}/draft", f"text of {token}", "text/plain")
        self.request("POST", f"/files/{token}/{token}?mv.from=/files/{token}/draft")
        expect(f"text of {token}", self.request("GET", f"/files/{token}/{token}"))


APPLICATIONS = (Gitea, SeaweedFs)
