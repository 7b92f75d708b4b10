"""The public API of a built checkout, as sets of one-line facts.

Facts are small enough that an addition leaves the others as they are. A checkout is therefore
compatible with a release when it still has all of the release's lines. A release's file
holds only the lines that no earlier release had.
"""

import contextlib
import http.client
import json
import re
import tempfile
from pathlib import Path
from xml.etree import ElementTree

import griffe
from private_servers import free_port

from .processes import LIMIT, PROGRAMS, Program, ask, until
from .releases import FIRST, HERE, RELEASES, WITH_EXITS, WITH_GUARDS, environment, run

# Only the library allocates these, one at a time, so they may grow at the end.
GROWING = {"irx_event", "irx_option", "irx_metric"}
GROWING |= {"irx_once_request", "irx_lock_request"}  # these carry their size
# Programs get these objects from an election and never construct them.
INTERNAL_CONSTRUCTORS = (".Leadership.__init__", ".Draining.__init__")


class Abi:
    """The types in abidw's XML."""

    def __init__(self, xml):
        self.root = ElementTree.fromstring(xml)
        self.types = {node.get("id"): node for node in self.root.iter() if node.get("id")}

    def type_of(self, node):
        return self.types[node.get("type-id")]

    def spell(self, node):
        kind = self.type_of(node)
        match kind.tag:
            case "pointer-type-def":
                return f"{self.spell(kind)}*"
            case "qualified-type-def":
                return f"{self.spell(kind)} const"
            case "array-type-def":
                return f"{self.spell(kind)}[{kind.find('subrange').get('length')}]"
            case "function-type":
                parameters = ", ".join(map(self.spell, kind.findall("parameter")))
                return f"{self.spell(kind.find('return'))} ({parameters})"
        return kind.get("name")

    def fields(self, record, path, base=0):
        for member in record.findall("data-member"):
            field = member.find("var-decl")
            name = f"{path}.{field.get('name')}".rstrip(".")
            offset = base + int(member.get("layout-offset-in-bits", 0)) // 8
            if self.type_of(field).get("is-anonymous"):
                yield from self.fields(self.type_of(field), name, offset)
            else:
                yield f"field {name}: {self.spell(field)}"
                yield f"binary offset of {name}: {offset}"


def c(tree):
    """The library may have no debug information, so abidw reads a probe built from the headers."""
    include = tree / "core/include"
    headers = sorted(header.name for header in include.glob("*.h"))
    source = "".join(f"#include <{header}>\n" for header in headers)
    compiler = ["cc", f"-I{include}", "-xc", "-"]
    public = re.compile(r"\b(?:irx|IRX)_(?!_)\w+")
    text = run(*compiler, "-E", "-P", input=source)
    declared, enums = set(public.findall(text)), set(re.findall(r"enum (\w+)", text))
    defined = re.findall(r"#define (\w+)", run(*compiler, "-E", "-dM", input=source))
    exported = set(public.findall(run("nm", "-D", "--defined-only", tree / "build/libinterrex.so")))
    constants = {name for name in declared if name.isupper()}
    source += "".join(
        f"__typeof__({name}) *probe_{name};\n" for name in sorted(declared - constants - enums)
    )
    prints = "".join(f'printf("binary value of {name}: %d\\n", {name});' for name in constants)
    source += f"int printf(const char *, ...); int main(void) {{ {prints} }}"
    with tempfile.TemporaryDirectory() as directory:
        probe = Path(directory, "probe")
        run(*compiler, "-g", "-rdynamic", "-o", probe, input=source)
        lines = set(run(probe).splitlines())
        abi = Abi(run("abidw", probe))
    lines |= {f"header {header}" for header in headers}
    lines |= {f"name {name}" for name in declared.union(filter(public.match, defined))}
    lines |= {f"symbol {name}" for name in exported}
    for variable in abi.root.findall("abi-instr/var-decl"):
        pointer = abi.type_of(variable)
        if abi.type_of(pointer).tag == "function-type":
            lines.add(
                f"function {variable.get('name').removeprefix('probe_')}: {abi.spell(pointer)}"
            )
    for record in abi.root.iter("class-decl"):
        name, bits = record.get("name"), record.get("size-in-bits")
        if public.match(name) and bits:
            lines.update(abi.fields(record, name))
            if name not in GROWING:
                lines.add(f"binary size of {name}: {int(bits) // 8}")
    return lines


def signature(function, path):
    parameters = [one for one in function.parameters if one.name not in ("self", "cls")]
    required = ", ".join(one.name for one in parameters if one.required)
    yield f"{path} {'is async and ' if 'async' in function.labels else ''}requires ({required})"
    for position, parameter in enumerate(parameters):
        kind = parameter.kind.value
        if "positional" in kind:
            yield f"{path}({parameter.name}) at position {position}"
        if "keyword" in kind:
            default = "" if parameter.required else f", default {parameter.default}"
            yield f"{path}({parameter.name}) by keyword{default}"


def python_members(owner, path):
    for name, member in owner.all_members.items():
        if name.startswith("_") and not name.endswith("__") or name in ("__all__", "__slots__"):
            continue
        is_submodule = not member.is_alias and member.is_module
        if owner.is_module and not (is_submodule or member.is_public):
            continue
        full = f"{path}.{name}"
        if full.endswith(INTERNAL_CONSTRUCTORS):
            continue
        yield full
        if member.is_function:
            yield from signature(member, full)
        elif member.is_class:
            yield from python_class(member, full)
        elif is_submodule:
            yield from python_members(member, full)
        elif member.is_attribute and str(member.value).startswith("Literal["):
            yield from (f"{full} may be {word}" for word in re.findall("'.*?'", str(member.value)))


def python_class(kind, path):
    yield from python_members(kind, path)
    for ancestor in (kind, *kind.mro()):
        # Callers unpack these, so even a new field breaks them. A subclass adds none.
        if "NamedTuple" in map(str, ancestor.bases):
            fields = (name for name, member in ancestor.members.items() if member.is_attribute)
            yield f"{path} unpacks to ({', '.join(fields)})"
    for base in map(str, kind.bases):
        if base.endswith(("Error", "Exception")):
            yield f"{path} is caught as {base}"


def python(tree):
    paths = [tree / "bindings/python"]
    package = griffe.load("interrex", search_paths=paths, allow_inspection=False)
    return set(python_members(package, "interrex"))


def node(tree):
    return set(ask("exports.js", tree))


def tables(tree):
    """The options, metrics and URL schemes, which every binding takes from the core."""
    with tempfile.TemporaryDirectory() as directory:
        program = Path(directory, "tables")
        library = [f"-L{tree}/build", f"-Wl,-rpath,{tree}/build", "-linterrex"]
        run("cc", f"-I{tree}/core/include", PROGRAMS / "tables.c", "-o", program, *library)
        *lines, refusal = run(program).splitlines()
    schemes = re.findall(r"([a-z+]+):(?=//|,| or|$)", refusal)
    return {*lines, *(f"scheme {scheme}" for scheme in schemes if scheme != "unknown")}


def flags(program):
    for verb in re.findall(r"(?m)^  ([a-z]+) ", run(program, "--help").split("Commands:")[1]):
        yield f"interrex {verb}"
        pattern = r"(?m)^  (?:(-\w), |    )(--[\w-]+)( [A-Z]+\b)?"
        for short, long, argument in re.findall(pattern, run(program, verb, "--help")):
            yield f"interrex {verb} {long}{argument}"
            if short:
                yield f"interrex {verb} {short} is {long}"


def keys(value, path):
    if isinstance(value, list):
        for item in value:
            yield from keys(item, f"{path}[]")
    elif isinstance(value, dict):
        for key, item in value.items():
            yield f"{path}.{key}"
            yield from keys(item, f"{path}.{key}")


def routes(stack, port):
    def get(path):
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=LIMIT)
        stack.callback(connection.close)
        connection.request("GET", path)
        return connection.getresponse()

    until(lambda: get("/readyz").status != 503)
    # The answer to an unknown path names the routes.
    for path in re.findall(r"/[\w-]*", get("/unknown").read().decode()):
        response = get(path)
        kind = response.headers.get_content_type()
        yield f"GET {path}: {response.status} {kind}"
        if kind == "application/json":
            yield from keys(json.load(response), f"GET {path} has ")
        elif kind == "text/event-stream":
            event = next(line for line in response if line.startswith(b"data:"))
            yield from keys(json.loads(event.removeprefix(b"data:")), f"GET {path} has ")


def command(tree):
    program, port = tree / "build/interrex", free_port()
    lines = set(flags(program))
    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as stack:
        place = ["--name", "listing", "--url", f"local://{directory}"]
        child = ["sh", "-c", "env | grep -o '^INTERREX_[A-Z_]*'; echo listed; exec cat"]
        serve = [program, "run", *place, "--quiet", "--http", f"127.0.0.1:{port}", "--", *child]
        leader = Program(stack, serve)
        leader.expect("listed")
        lines |= {f"interrex run sets {name}" for name in leader.output.split()[:-1]}
        lines.update(routes(stack, port))
        for verb in ("status", "members", "doctor"):
            for line in run(program, verb, *place, "--json", env=environment(tree)).splitlines():
                lines.update(keys(json.loads(line), f"interrex {verb} --json has "))
        leader.stop()
    return lines


AREAS = {"c": c, "python": python, "node": node, "tables": tables, "command": command}


def read(file):
    return {line for line in file.read_text().splitlines() if line and not line.startswith("#")}


def additions(release, area):
    return read(HERE / f"api/{release}/{area}.txt") if area in areas(release) else set()


def before(release, area):
    """All lines of the earlier releases."""
    return set().union(*(additions(one, area) for one in RELEASES[: RELEASES.index(release)]))


def areas(release):
    if release in (WITH_GUARDS, WITH_EXITS):  # they added no option, metric or scheme
        return [area for area in AREAS if area != "tables"]
    return ["c", "python", "node"] if release == FIRST else list(AREAS)
