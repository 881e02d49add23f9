"""An application in Ruby, with Rails."""

import json

from .application import SERVICE_PORT, USERS, Application, basic_login, expect
from .packages import PROGRAMS, Debian


class Redmine(Application):
    name = "redmine"
    packages = Debian("redmine redmine-pgsql")
    headers = basic_login("admin", "admin")
    check = "SELECT subject, notes FROM issues JOIN journals ON journalized_id = issues.id"

    def install(self) -> None:
        database = {"adapter": "postgresql", "url": self.url, "pool": 2 * USERS}
        for directory in ("/etc/redmine/default", "/var/lib/redmine/default/config"):
            self.sandbox.write(f"{directory}/database.yml", json.dumps({"production": database}))
            self.sandbox.write(f"{directory}/secret_key.txt", "0123456789abcdef" * 4)
        self.sandbox.write("/usr/share/redmine/Gemfile.local", "gem 'webrick'")
        self.sandbox.environment |= {"RAILS_ENV": "production", "REDMINE_LANG": "en"}
        in_root = ("env", "--chdir=/usr/share/redmine")
        self.sandbox.run(*in_root, "bundle", "install", "--local", "--quiet")
        self.sandbox.run(*in_root, "ruby", "bin/rake", "db:migrate")
        self.sandbox.run(*in_root, "ruby", "bin/rake", "redmine:load_default_data")
        self.sandbox.serve(SERVICE_PORT, *in_root, "ruby", PROGRAMS / "redmine.rb", SERVICE_PORT)
        self.request("POST", "/projects.json", {"project": {"name": "Shop", "identifier": "shop"}})

    def visit(self, user: int, token: str) -> None:
        created = self.request("POST", "/issues.json", {"issue": {"project_id": 1, "subject": token}})
        path = f"/issues/{json.loads(created)['issue']['id']}.json"
        self.request("PUT", path, {"issue": {"notes": token}})
        expect(token, self.request("GET", path))


APPLICATIONS = (Redmine,)
