"""The macOS and Windows files of the packages in $DIST are what those systems' loaders accept.

Nothing is executed here. A macOS module may leave symbols to its host, so its linker reports no
missing function: the check of its imports does.
"""

import os
import pathlib
import re
import tarfile
import zipfile

import formats
import pytest

DIST = pathlib.Path(os.environ.get("DIST", "dist"))
WHEELS = {
    "darwin-arm64": "macosx_11_0_arm64",
    "darwin-x64": "macosx_11_0_x86_64",
    "win32-x64": "win_amd64",
}
ENTRY_POINTS = {
    "addon": {"napi_register_module_v1", "node_api_module_get_api_version_v1"},
    "extension": {"PyInit__interrex"},
    "command": set(),
}
HOST_SYMBOLS = {"addon": "(napi|node_api)_.*", "extension": "_?Py.*", "command": ""}
WINDOWS_DLLS = (
    r"(advapi32|bcrypt|crypt32|iphlpapi|kernel32|ntdll|ole32|secur32|shell32|user32|userenv|ws2_32"
    r"|api-ms-win-(crt|core)-[a-z0-9-]+)\.dll"
)

every_part = pytest.mark.parametrize("part", ENTRY_POINTS)
every_mac = pytest.mark.parametrize("target", ["darwin-arm64", "darwin-x64"])


def packed(target: str, part: str) -> bytes:
    windows = target.startswith("win32")
    command = "interrex.exe" if windows else "interrex"
    (wheel_path,) = DIST.glob(f"interrex-*-cp315-abi3-{WHEELS[target]}.whl")
    (tarball_path,) = DIST.glob(f"interrex-{target}-*.tgz")
    with zipfile.ZipFile(wheel_path) as wheel, tarfile.open(tarball_path) as tarball:
        if part == "extension":
            return wheel.read("interrex/_interrex" + (".pyd" if windows else ".abi3.so"))
        name = "interrex.node" if part == "addon" else command
        data = tarball.extractfile(f"package/{name}").read()
        if part == "command":
            (script,) = (n for n in wheel.namelist() if n.endswith(f".data/scripts/{command}"))
            assert wheel.read(script) == data
        return data


@every_mac
@every_part
def test_a_macos_file_is_for_its_processor_and_macos_11(target, part):
    file = formats.MachO(packed(target, part))
    assert file.processor == {"darwin-arm64": 0x0100000C, "darwin-x64": 0x01000007}[target]
    assert file.kind == (2 if part == "command" else 6)  # MH_EXECUTE, MH_DYLIB
    assert file.fields(formats.LC_BUILD_VERSION, 2) == (1, 11 << 16)
    assert formats.LC_UUID in file.commands  # recent versions of dyld require it


@every_mac
@every_part
def test_a_macos_file_imports_from_the_system_and_its_host_only(target, part):
    file = formats.MachO(packed(target, part))
    assert file.libraries() == ["/usr/lib/libSystem.B.dylib"]
    assert formats.LC_RPATH not in file.commands
    imports = dict(file.imports())
    assert "_pthread_create" in imports
    unbound = {name[1:] for name, description in imports.items() if description >> 8 != 1}
    assert {name for name in unbound if not re.fullmatch(HOST_SYMBOLS[part], name)} == set()
    assert bool(unbound) == (part != "command")
    # The compiler makes an import weak if the function is newer than macOS 11.
    weak = {name for name, description in imports.items() if description & formats.N_WEAK_REF}
    assert weak == set()


@every_mac
@pytest.mark.parametrize("part", ["addon", "extension"])
def test_a_macos_module_exports_nothing_of_the_libraries_inside(target, part):
    exports = formats.MachO(packed(target, part)).exports()
    # The public C API, the linker's own symbols, and C++'s replaceable operators new and delete.
    harmless = r"_irx_[a-z]\w+|__mh_dylib_header|___dso_handle|__Z(nw|na|dl|da)\w+"
    assert {name[1:] for name in exports if not re.fullmatch(harmless, name)} == ENTRY_POINTS[part]


@every_part
def test_an_arm64_macos_file_has_a_valid_signature(part):
    data = bytearray(packed("darwin-arm64", part))
    assert formats.MachO(bytes(data)).signature_holds()
    data[len(data) // 2] ^= 1
    assert not formats.MachO(bytes(data)).signature_holds()


@every_part
def test_a_windows_file_imports_from_the_system_and_its_host_only(part):
    file = formats.PE(packed("win32-x64", part))
    assert file.processor == 0x8664
    assert file.protections & 0x160 == 0x160  # high-entropy ASLR and DEP
    imports = file.imports()
    assert "WSAStartup" in imports["ws2_32.dll"]
    others = {dll for dll in imports if not re.fullmatch(WINDOWS_DLLS, dll)}
    assert others == ({"python3.dll"} if part == "extension" else set())


@every_part
def test_a_windows_file_exports_its_entry_points_only(part):
    assert formats.PE(packed("win32-x64", part)).exports() == ENTRY_POINTS[part]


def test_the_windows_command_is_a_console_program():
    assert formats.PE(packed("win32-x64", "command")).subsystem == 3
