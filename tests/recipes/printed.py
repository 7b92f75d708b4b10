"""A program as a page prints it, and edits that fail where the page no longer matches."""

from pages import blocks_of


class Printed:
    def __init__(self, page: str, section: str, language: str, file: str | None = None) -> None:
        found = [
            block
            for block in blocks_of(f"docs/{page}")
            if block.section.startswith(section) and block.language == language
            if file is None or block.file == file
        ]
        assert found, f"docs/{page} has no {file or language} block under {section!r}"
        self.where, self.text = str(found[0]), found[0].text

    def swap(self, old: str, new: str, times: int = 1) -> Printed:
        found = self.text.count(old)
        assert found == times, f"{self.where} has {old!r} {found} times, not {times}"
        self.text = self.text.replace(old, new)
        return self

    def part(self, first: str, last: str) -> str:
        """The text from `first` to the next `last`, both included."""
        _, found, rest = self.text.partition(first)
        middle, ended, _ = rest.partition(last)
        assert found, f"{self.where} has no {first!r}"
        assert ended, f"{self.where} has no {last!r} after {first!r}"
        return first + middle + last

    def repeat(self, part: str, name: str, jobs: list[str]) -> Printed:
        """One copy of `part` for each job, with the job in place of `name`."""
        assert name in part, f"{self.where} has no {name!r} in {part!r}"
        return self.swap(part, "".join(part.replace(name, job) for job in jobs))

    def probed(self, line: str) -> str:
        return f"{line}\n{self.text}"
