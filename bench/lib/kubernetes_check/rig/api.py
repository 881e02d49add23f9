"""A client of the API server."""

import json
import os
import ssl
import urllib.request
from collections.abc import Callable
from http.client import HTTPResponse
from typing import Any

from .host import NODE, TOP, in_thread

Json = dict[str, Any]

SERVER, TOKEN = f"https://{NODE}:6443", os.urandom(16).hex()
CERTIFICATE, KEY = TOP / "certificates/apiserver.crt", TOP / "certificates/apiserver.key"


class Api:
    def __init__(self) -> None:
        self.tls = ssl.create_default_context(cafile=CERTIFICATE)
        self.objects: dict[tuple[str, str, str], Json] = {}

    def open(self, path: str, method: str = "GET", body: Json | None = None) -> HTTPResponse:
        kind = "application/strategic-merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": kind}
        data = json.dumps(body).encode() if body else None
        request = urllib.request.Request(SERVER + path, data, headers, method=method)
        response: HTTPResponse = urllib.request.urlopen(request, context=self.tls)
        return response

    def find(self, kind: str, namespace: str, name: str) -> Json | None:
        """Returns the current copy of an object of a watched kind."""
        return self.objects.get((kind, namespace, name))

    def watch(self, kind: str, on_change: Callable[[Json], None] = lambda _: None) -> None:
        def follow() -> None:
            for line in self.open(f"/api/v1/{kind}?watch=1&resourceVersion=0&timeoutSeconds=86400"):
                change = json.loads(line)
                metadata = change["object"]["metadata"]
                key = kind, metadata["namespace"], metadata["name"]
                if change["type"] == "DELETED":
                    del self.objects[key]
                else:
                    self.objects[key] = change["object"]
                    on_change(change["object"])
            raise RuntimeError(f"the API server has ended the watch of {kind}")

        in_thread(follow)
