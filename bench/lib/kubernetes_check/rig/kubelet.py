"""Runs the pods of all nodes, and serves their logs."""

import ssl
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlsplit

from .api import CERTIFICATE, KEY, Api, Json
from .container import Image
from .control_plane import KUBELET_PORT
from .host import NODE, TOP, in_thread
from .pod import Pod


class LogHandler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        namespace, pod, container = urlsplit(self.path).path.split("/")[2:]
        self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + (TOP / f"pods/{namespace}.{pod}/{container}.log").read_bytes())


class Kubelet:
    def __init__(self, api: Api, images: dict[str, Image]) -> None:
        self.api, self.images = api, images
        self.pods: list[Pod] = []
        api.watch("configmaps")
        api.watch("secrets")
        api.watch("pods", self.admit)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(CERTIFICATE, KEY)
        server = ThreadingHTTPServer((NODE, KUBELET_PORT), LogHandler)
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        in_thread(server.serve_forever)

    def admit(self, pod: Json) -> None:
        if pod["spec"].get("nodeName") and all(known.uid != pod["metadata"]["uid"] for known in self.pods):
            self.pods.append(Pod(self.api, self.images, pod, number=10 + len(self.pods)))
            in_thread(self.pods[-1].live)
