"""The first pages' shell blocks mean the same in an interactive zsh, a Mac's shell, as in bash.

There, `#` starts no comment, `!` and `$NAME:` have meanings, and a pattern without a match is an
error. No program is in PATH, so each shell's handler for unknown commands logs their arguments.
"""

import shutil
import subprocess

import pytest
from pages import BLOCKS

FIRST_PAGES = ("README.md", "docs/start/")
PASTED = [it for it in BLOCKS if it.language == "sh" and it.page.startswith(FIRST_PAGES)]
LOG = '() { printf "%s\\n" "$(printf "[%s]" "$@")" >>commands; }\n'
SET_UP = f"PATH=/nowhere\ncommand_not_found_handle{LOG}command_not_found_handler{LOG}"
ARCHIVES = [f"shop/vendor/interrex-{system}-x64.tgz" for system in ("darwin", "linux", "win32")]


def commands(shell, text, folder):
    for file in ("interrex/dist/interrex-1.tgz", *ARCHIVES):
        (folder / file).parent.mkdir(parents=True, exist_ok=True)
        (folder / file).touch()
    log = folder / "shop/commands"
    log.write_text("")
    subprocess.run(
        [shutil.which(shell), *(["-f", "-i"] if shell == "zsh" else [])],
        input=SET_UP + text,
        cwd=folder / "shop",
        env={"HOME": str(folder), "REPOSITORY": "file:///interrex", "SOURCE": "git+file:///a#b"},
        capture_output=True,
        text=True,
        start_new_session=True,  # zsh would read from the terminal
        timeout=60,
    )
    return sorted(log.read_text().splitlines())  # a pipeline has no order


@pytest.mark.parametrize("block", PASTED, ids=str)
def test_zsh_runs_the_same_commands(block, tmp_path):
    assert commands("zsh", block.text, tmp_path) == commands("bash", block.text, tmp_path) != []


@pytest.mark.parametrize("text", ["make demo # watch\n", "pip install interrex[cron]\n"])
def test_a_difference_is_noticed(text, tmp_path):
    assert commands("zsh", text, tmp_path) != commands("bash", text, tmp_path)
