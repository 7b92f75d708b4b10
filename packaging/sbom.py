#!/usr/bin/env python3
"""Prints a CycloneDX list of what the published files contain: sbom.py VERSION

The versions and hashes are those that scripts/third-party.sh, packaging/sources.sh and
packaging/zig.lock pin.
"""

import json
import os
import pathlib
import re
import sys
import uuid
from datetime import UTC, datetime

ROOT = pathlib.Path(__file__).resolve().parent.parent
PINS = {
    name: value
    for script in ("scripts/third-party.sh", "packaging/sources.sh")
    for name, value in re.findall(r"^(\w+)=(\S+)", (ROOT / script).read_text("utf-8"), re.MULTILINE)
}
REGISTRIES = dict.fromkeys(("libev", "llhttp", "yyjson", "libyaml"), "pypi")  # else npm
REGISTRIES |= dict.fromkeys(("openssl", "libpq"), "cargo")
PARTS = ("MAJOR", "MINOR", "PATCH")
ZIG = re.search(r"ziglang==(\S+)", (ROOT / "packaging/zig.lock").read_text("utf-8"))


def library(name: str, version: str, licence: str, carrier: str = "") -> dict[str, object]:
    """`carrier` is the pin whose archive has these sources."""
    part: dict[str, object] = {
        "type": "library",
        "bom-ref": f"{name}@{version}",
        "name": name,
        "version": version,
        "licenses": [{"expression": licence}],
    }
    if carrier:
        package, registry = PINS[f"{carrier}_package"], REGISTRIES.get(carrier, "npm")
        part["hashes"] = [{"alg": "SHA-256", "content": PINS[f"{carrier}_sha256"]}]
        part["properties"] = [
            {"name": "interrex:sources", "value": f"{registry} {package.replace('==', '@')}"}
        ]
    return part


def defined(path: str, *names: str) -> str:
    """A version that is written in parts, as macros of a header or in a file of settings."""
    text = (ROOT / path).read_text("utf-8")
    return ".".join(re.search(rf"\b{name}(?:\s+|=)(\d+)", text)[1] for name in names)


def main(version: str) -> None:
    hiredis = defined(
        "third_party/hiredis/hiredis.h", "HIREDIS_MAJOR", "HIREDIS_MINOR", "HIREDIS_PATCH"
    )
    libev = defined("third_party/libev/ev.h", "EV_VERSION_MAJOR", "EV_VERSION_MINOR")
    llhttp = defined("third_party/llhttp/llhttp.h", *(f"LLHTTP_VERSION_{part}" for part in PARTS))
    yyjson = defined("third_party/yyjson/yyjson.h", *(f"YYJSON_VERSION_{part}" for part in PARTS))
    libyaml = defined("third_party/libyaml/config.h", *(f"YAML_VERSION_{part}" for part in PARTS))
    openssl = defined(".toolchain/openssl/VERSION.dat", *PARTS)
    manifest = (ROOT / ".toolchain/libpq/Cargo.toml").read_text("utf-8")
    libpq = re.search(r"\+libpq-([\d.]+)", manifest)[1]
    node_addon_api = PINS["node_addon_api_package"].rpartition("@")[2]
    parts = [
        library("hiredis", hiredis, "BSD-3-Clause", "hiredis"),
        library("libev", libev, "BSD-2-Clause", "libev"),
        library("llhttp", llhttp, "MIT", "llhttp"),
        library("yyjson", yyjson, "MIT", "yyjson"),
        library("libyaml", libyaml, "MIT", "libyaml"),
        library("openssl", openssl, "Apache-2.0", "openssl"),
        library("libpq", libpq, "PostgreSQL", "libpq"),
        library("node-addon-api", node_addon_api, "MIT", "node_addon_api"),
        library("libc++ (zig)", ZIG[1], "Apache-2.0 WITH LLVM-exception"),
    ]
    made = datetime.fromtimestamp(int(os.environ["SOURCE_DATE_EPOCH"]), UTC)
    whole = {"type": "library", "bom-ref": "interrex", "name": "interrex", "version": version}
    whole["licenses"] = [{"license": {"id": "MIT"}}]
    bom = {
        "bomFormat": "CycloneDX",
        "specVersion": "1.6",
        "serialNumber": f"urn:uuid:{uuid.uuid5(uuid.NAMESPACE_URL, f'interrex {version} {made}')}",
        "version": 1,
        "metadata": {"timestamp": made.strftime("%Y-%m-%dT%H:%M:%SZ"), "component": whole},
        "components": parts,
        "dependencies": [{"ref": "interrex", "dependsOn": [part["bom-ref"] for part in parts]}],
    }
    print(json.dumps(bom, indent=2))


if __name__ == "__main__":
    main(sys.argv[1])
