"""Finds an import cycle between the Python package's subpackages and top-level modules."""

import ast
import graphlib
import itertools
import pathlib
from collections.abc import Iterator

# Imports count wherever they stand, except these under `if TYPE_CHECKING`.
ONLY_FOR_TYPES = {("_errors", "_types")}  # an error has a token, and an event has an error


def imports(node: ast.AST, folder: tuple[str, ...]) -> Iterator[tuple[str, int, bool]]:
    """Yield each import's full name, its line, and whether only a type checker runs it."""
    if isinstance(node, ast.Import):
        yield from ((it.name, node.lineno, False) for it in node.names)
    elif isinstance(node, ast.ImportFrom):
        base = folder[: len(folder) + 1 - node.level] if node.level else ()
        module = ".".join(filter(None, (*base, node.module)))
        yield from ((f"{module}.{it.name}", node.lineno, False) for it in node.names)
    unrun = (
        node.body if isinstance(node, ast.If) and ast.unparse(node.test) == "TYPE_CHECKING" else []
    )
    for child in ast.iter_child_nodes(node):
        for name, line, is_for_types in imports(child, folder):
            yield name, line, is_for_types or child in unrun


def python_cycles(root: pathlib.Path) -> Iterator[str]:
    package = root / "bindings/python/interrex"
    uses: dict[str, dict[str, str]] = {path.stem: {} for path in sorted(package.glob("*"))}
    for path in sorted(package.rglob("*.py")):
        parts = path.relative_to(package.parent).with_suffix("").parts
        for name, line, is_for_types in imports(ast.parse(path.read_bytes()), parts[:-1]):
            top, used, *_ = f"{name}.".split(".")
            used = used if used in uses else "__init__"
            is_exempt = used == parts[1] or (is_for_types and (parts[1], used) in ONLY_FOR_TYPES)
            if top == "interrex" and not is_exempt:
                uses[parts[1]].setdefault(used, f"{path.relative_to(root)}:{line}")
    try:
        graphlib.TopologicalSorter(uses).prepare()
    except graphlib.CycleError as error:
        for used, user in itertools.pairwise(error.args[1]):
            yield (
                f"{uses[user][used]}: Python without a cycle: {user} imports {used}\n"
                "    Pass the lower part a function, or give it a Protocol."
            )
