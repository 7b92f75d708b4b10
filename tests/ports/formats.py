"""Reads what the loaders of macOS and Windows read in a 64-bit Mach-O or PE file."""

import hashlib
import struct
from collections.abc import Iterator

LC_SYMTAB, LC_LOAD_DYLIB, LC_UUID, LC_CODE_SIGNATURE, LC_BUILD_VERSION = 0x2, 0xC, 0x1B, 0x1D, 0x32
LC_LOAD_WEAK_DYLIB, LC_RPATH, LC_DYLD_INFO_ONLY = 0x80000018, 0x8000001C, 0x80000022
N_TYPE, N_EXT, N_WEAK_REF, DYNAMIC_LOOKUP_ORDINAL = 0x0E, 0x01, 0x40, 0xFE


def text_at(data: bytes, offset: int) -> str:
    return data[offset : data.index(0, offset)].decode()


def uleb128(data: bytes, offset: int) -> tuple[int, int]:
    """The number, and the offset after it."""
    value = shift = 0
    while True:
        byte = data[offset]
        value |= (byte & 0x7F) << shift
        offset, shift = offset + 1, shift + 7
        if byte < 0x80:
            return value, offset


class MachO:
    def __init__(self, data: bytes) -> None:
        self.data = data
        magic, self.processor, _, self.kind, count = struct.unpack_from("<5I", data)
        assert magic == 0xFEEDFACF
        self.commands: dict[int, list[int]] = {}  # offsets, by type
        offset = 32
        for _ in range(count):
            kind, size = struct.unpack_from("<2I", data, offset)
            self.commands.setdefault(kind, []).append(offset)
            offset += size

    def fields(self, command: int, count: int) -> tuple[int, ...]:
        (offset,) = self.commands[command]
        return struct.unpack_from(f"<{count}I", self.data, offset + 8)

    def libraries(self) -> list[str]:
        offsets = self.commands[LC_LOAD_DYLIB] + self.commands.get(LC_LOAD_WEAK_DYLIB, [])
        return [
            text_at(self.data, at + struct.unpack_from("<I", self.data, at + 8)[0])
            for at in offsets
        ]

    def imports(self) -> Iterator[tuple[str, int]]:
        """Each undefined symbol, with its n_desc."""
        table, count, strings, _ = self.fields(LC_SYMTAB, 4)
        for name, kind, _, description, _ in struct.iter_unpack(
            "<IBBHQ", self.data[table : table + 16 * count]
        ):
            if kind & (N_TYPE | N_EXT) == N_EXT:
                yield text_at(self.data, strings + name), description

    def exports(self) -> set[str]:
        """From the export trie, which is where dlsym() looks."""
        start, size = self.fields(LC_DYLD_INFO_ONLY, 10)[8:]
        trie = self.data[start : start + size]

        def walk(node: int, prefix: str) -> Iterator[str]:
            terminal, at = uleb128(trie, node)
            if terminal:
                yield prefix
            children, at = trie[at + terminal], at + terminal + 1
            for _ in range(children):
                edge = text_at(trie, at)
                child, at = uleb128(trie, at + len(edge) + 1)
                yield from walk(child, prefix + edge)

        return set(walk(0, ""))

    def signature_holds(self) -> bool:
        """Whether the code directory has the SHA-256 of every page before the signature."""
        start, size = self.fields(LC_CODE_SIGNATURE, 2)
        magic, _, _, slot, offset = struct.unpack_from(">5I", self.data, start)
        assert (magic, slot, start + size) == (0xFADE0CC0, 0, len(self.data))
        directory = start + offset
        magic, _, _, flags, hashes, _, _, count, limit, width, kind, _, page = struct.unpack_from(
            ">9I4B", self.data, directory
        )
        assert (magic, width, kind, limit) == (0xFADE0C02, 32, 2, start)
        assert flags & 0x2, "it is not marked as signed ad hoc"
        pages = (self.data[at : min(at + (1 << page), limit)] for at in range(0, limit, 1 << page))
        stored = self.data[directory + hashes :][: count * width]
        return stored == b"".join(hashlib.sha256(each).digest() for each in pages)


class PE:
    def __init__(self, data: bytes) -> None:
        self.data = data
        (start,) = struct.unpack_from("<I", data, 0x3C)
        magic, self.processor, count, size = struct.unpack_from("<4sHH12xH", data, start)
        assert magic == b"PE\0\0"
        optional = start + 24
        self.subsystem, self.protections = struct.unpack_from("<2H", data, optional + 68)
        self.export_table, self.import_table = struct.unpack_from("<I4xI", data, optional + 112)
        table = data[optional + size :][: 40 * count]
        self.sections = list(struct.iter_unpack("<8x2I4xI16x", table))

    def offset(self, address: int) -> int:
        return next(
            raw + address - start
            for size, start, raw in self.sections
            if start <= address < start + size
        )

    def text(self, address: int) -> str:
        return text_at(self.data, self.offset(address))

    def imports(self) -> dict[str, set[str]]:
        """The names, by DLL."""
        found: dict[str, set[str]] = {}
        at = self.offset(self.import_table)
        while any(entry := struct.unpack_from("<I8xI4x", self.data, at)):
            names, slot = (
                found.setdefault(self.text(entry[1]).lower(), set()),
                self.offset(entry[0]),
            )
            while name := struct.unpack_from("<Q", self.data, slot)[0]:
                names.add(f"#{name & 0xFFFF}" if name >> 63 else self.text(name + 2))
                slot += 8
            at += 20
        return found

    def exports(self) -> set[str]:
        if not self.export_table:
            return set()
        count, table = struct.unpack_from("<I4xI", self.data, self.offset(self.export_table) + 24)
        names = struct.unpack_from(f"<{count}I", self.data, self.offset(table)) if count else ()
        return {self.text(name) for name in names}
