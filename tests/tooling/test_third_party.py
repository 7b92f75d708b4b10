"""scripts/third_party.py takes only what is pinned, also without apt, and its pins are truthful."""

import functools
import hashlib
import http.server
import importlib.util
import os
import pathlib
import re
import shutil
import tarfile
import threading

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
spec = importlib.util.spec_from_file_location("fetcher", ROOT / "scripts/third_party.py")
fetcher = importlib.util.module_from_spec(spec)
spec.loader.exec_module(fetcher)
SOURCE = b"int answer = 42;\n"


@pytest.fixture
def library(tmp_path, monkeypatch):
    """A library on its maker's site, seen from a machine without apt."""
    (tmp_path / "a.c").write_bytes(SOURCE)
    with tarfile.open(tmp_path / "a.tar.gz", "w:gz") as tar:
        tar.add(tmp_path / "a.c", "a-1/src/a.c")
        tar.add(tmp_path / "a.c", "a-1/src/unused.c")
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=tmp_path)
    with http.server.HTTPServer(("127.0.0.1", 0), handler) as server:
        thread = threading.Thread(target=server.serve_forever, args=(0.01,))
        thread.start()
        url = f"http://127.0.0.1:{server.server_port}/a.tar.gz"
        contents = fetcher.digest({"a.c": SOURCE})
        yield fetcher.Library("a", "1", "MIT", "debian", "pool/a", "0", contents, ["src/a.c"], url)
        server.shutdown()
        thread.join()


@pytest.fixture
def into(tmp_path):
    return tmp_path / "third_party"


def test_without_apt_it_comes_from_the_maker_once(library, into):
    assert fetcher.fetch_all([library], into)
    assert {path.name: path.read_bytes() for path in (into / "a").iterdir()} == {"a.c": SOURCE}
    (into.parent / "a.tar.gz").unlink()
    assert fetcher.fetch_all([library], into)


def test_a_changed_copy_is_replaced(library, into):
    assert fetcher.fetch_all([library], into)
    (into / "a/a.c").write_text("changed")
    assert fetcher.fetch_all([library], into)
    assert (into / "a/a.c").read_bytes() == SOURCE


def test_other_files_are_refused(library, into, capsys):
    assert not fetcher.fetch_all([library._replace(contents="0")], into)
    assert "not the pinned files" in capsys.readouterr().err
    assert [path.name for path in into.iterdir()] == [".lock"]


def test_another_archive_from_the_registry_is_refused(library, into, capsys, monkeypatch):
    monkeypatch.setattr(fetcher, "from_debian", lambda *_: into.parent / "a.tar.gz")
    assert not fetcher.fetch_all([library], into)
    assert "not the pinned archive" in capsys.readouterr().err


def test_the_error_names_every_source_that_failed(library, into, capsys):
    (into.parent / "a.tar.gz").unlink()
    assert not fetcher.fetch_all([library], into)
    assert (
        f"apt-get is not installed; {library.upstream}: HTTP Error 404" in capsys.readouterr().err
    )


def test_a_whole_tree_needs_the_pinned_archive_from_the_maker_too(library, into):
    for tool in ("tar", "gzip"):
        (into.parent / tool).symlink_to(shutil.which(tool, path=os.defpath))
    with pytest.raises(fetcher.MismatchError):
        fetcher.fetch_tree(library, into)
    assert not into.exists()
    archive = into.parent / "a.tar.gz"
    pinned = library._replace(sha256=hashlib.sha256(archive.read_bytes()).hexdigest())
    fetcher.fetch_tree(pinned, into)
    archive.unlink()
    fetcher.fetch_tree(pinned, into)
    assert (into / "a/src/unused.c").read_bytes() == SOURCE


def test_the_stated_version_of_openssl_is_the_pinned_one():
    pin = fetcher.OPENSSL
    assert f"| OpenSSL | {pin.version}, " in (ROOT / "THIRD_PARTY.md").read_text()
    assert pin.package.endswith(f"_{pin.version}.orig.tar.gz")
    assert pin.upstream.endswith(f"-{pin.version}/openssl-{pin.version}.tar.gz")


@pytest.mark.parametrize("pin", fetcher.LIBRARIES, ids=lambda pin: pin.name)
def test_the_stated_version_is_the_real_one(pin):
    assert f"| {pin.name} | {pin.version}, " in (ROOT / "THIRD_PARTY.md").read_text()
    if pin.registry == "pypi":  # the package has a version of its own
        header = (ROOT / f"third_party/{pin.name}/{pin.name}.h").read_text()
        assert re.findall(r"#define \w+_(?:MAJOR|MINOR|PATCH) (\d+)", header) == pin.version.split(
            "."
        )
    else:
        assert pin.version in pin.package
