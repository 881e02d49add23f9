"""The files and variables that a pod gets from ConfigMaps and Secrets."""

import base64
import os
import re
import shutil
import time
from pathlib import Path

from .api import Api, Json


class MissingError(Exception):
    """An object or a key that is not optional does not exist, so the pod cannot start yet."""


class Volumes:
    def __init__(self, api: Api, pod: Json, directory: Path) -> None:
        self.api, self.directory = api, directory
        self.namespace, self.spec = pod["metadata"]["namespace"], pod["spec"]
        self.contents: dict[str, dict[str, bytes]] = {}

    def read(self, kind: str, reference: Json) -> dict[str, bytes]:
        """Returns the items of a "secret" or "configMap" by their paths."""
        name = reference.get("name") or reference["secretName"]
        found = self.api.find(f"{kind.lower()}s", self.namespace, name)
        data = (found or {}).get("data", {})
        items = reference.get("items") or [{"key": key, "path": key} for key in data]
        if not reference.get("optional") and not (found and all(item["key"] in data for item in items)):
            raise MissingError(name)
        decode = base64.b64decode if kind == "secret" else str.encode
        return {item["path"]: decode(data[item["key"]]) for item in items if item["key"] in data}

    def read_variables(self, container: Json) -> dict[str, str]:
        variables: dict[str, str] = {}
        for entry in container.get("env", []):
            for kind, reference in entry.get("valueFrom", {}).items():
                items = [{"key": reference["key"], "path": entry["name"]}]
                found = self.read(kind.removesuffix("KeyRef"), reference | {"items": items})
                variables.update({name: value.decode() for name, value in found.items()})
            if "value" in entry:
                expanded = re.sub(r"\$\((\w+)\)", lambda name: variables.get(name[1], name[0]), entry["value"])
                variables[entry["name"]] = expanded
        return variables

    def sync(self) -> None:
        for volume in self.spec.get("volumes", []):
            top = self.directory / volume["name"]
            top.mkdir(parents=True, exist_ok=True)
            if "emptyDir" in volume:
                top.chmod(0o777)
                continue
            files: dict[str, bytes] = {}
            for source in volume["projected"]["sources"] if "projected" in volume else [volume]:
                kind = "secret" if "secret" in source else "configMap"
                files |= self.read(kind, source[kind])
            if files != self.contents.get(volume["name"]):
                self.contents[volume["name"]] = files
                self.swap(top, files)

    def swap(self, top: Path, files: dict[str, bytes]) -> None:
        """Replaces all files at once, through the link ..data, as a kubelet does."""
        previous, current = list(top.glob("..[0-9]*")), top / f"..{time.time_ns()}"
        current.mkdir()
        for name, data in files.items():
            (current / name).write_bytes(data)
            (current / name).chmod(0o440)
            os.chown(current / name, 0, self.spec["securityContext"]["fsGroup"])
        (top / "..next").symlink_to(current.name)
        (top / "..next").rename(top / "..data")
        for name in files.keys() - set(os.listdir(top)):
            (top / name).symlink_to(f"..data/{name}")
        for directory in previous:
            shutil.rmtree(directory)
