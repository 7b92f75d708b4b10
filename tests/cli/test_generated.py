"""What the command prints from its tables: a manual page and completions that leave nothing out of
what --help lists, and that their readers accept."""

import pathlib
import re
import subprocess

import pytest

from .command import PROGRAM

SHELLS = ["bash", "zsh", "fish"]


def output(*words: str, text: str | None = None) -> str:
    done = subprocess.run(words, input=text, capture_output=True, text=True, timeout=20)
    assert done.returncode == 0, done.stderr
    assert done.stderr == ""
    return done.stdout


def interrex(*words: str) -> str:
    return output(str(PROGRAM), *words)


def verbs() -> list[str]:
    commands = interrex("--help").split("Commands:\n")[1].split("\n\n")[0]
    return re.findall(r"^  ([a-z]+)", commands, re.MULTILINE)


def options(verb: str) -> list[str]:
    """As "--tls-ca" or "-u"."""
    lines = re.findall(r"^  (?:    |-\w, )--\S+", interrex(verb, "--help"), re.MULTILINE)
    return [word.split("=")[0] for line in lines for word in line.replace(",", "").split()]


def test_the_manual_page_has_every_command_and_option():
    page = interrex("man").replace("\\", "")
    assert {"run", "status", "man", "completion"} <= set(verbs())
    for verb in verbs():
        assert f"\n.TP\nfB{verb}fR" in page
        assert "--help" in options(verb)
        for option in options(verb):
            assert f"fB{option}fR" in page


def test_each_example_of_the_manual_page_names_its_backend():
    page = interrex("man").replace("\\", "")
    examples = re.findall(r"\.RS\n(.*?)\.RE\n", page.split(".SH EXAMPLES")[1], re.DOTALL)
    assert examples
    for example in examples:
        assert "--url " in example or "INTERREX_URL=" in example, example


def test_groff_has_no_warning():
    page = output("groff", "-man", "-ww", "-Tutf8", "-P-cbou", text=interrex("man"))
    for heading in ("NAME", "COMMANDS", "OPTIONS", "ENVIRONMENT", "EXIT STATUS", "EXAMPLES"):
        assert f"\n{heading}\n" in page


def of_verb(shell: str, script: str, verb: str) -> str:
    """The part of a script that is about one verb."""
    if shell == "fish":
        return "\n".join(line for line in script.splitlines() if f"__interrex_is {verb}'" in line)
    begin = {"bash": f"\n    */{verb})\n", "zsh": f"\n    {verb})\n"}[shell]
    return script.split(begin)[1].split("\n        ;;\n")[0]


@pytest.mark.parametrize("shell", SHELLS)
def test_a_completion_has_every_command_and_option(shell: str):
    script = interrex("completion", shell)
    for verb in verbs():
        part = of_verb(shell, script, verb)
        for option in options(verb):
            name = option.lstrip("-")
            typed = f"-{'l' if len(name) > 1 else 's'} {name}" if shell == "fish" else option
            assert re.search(rf"(?<![\w-]){re.escape(typed)}(?![\w-])", part), (verb, option)


@pytest.mark.parametrize("shell", SHELLS)
def test_a_shell_reads_its_completion(shell: str, tmp_path: pathlib.Path):
    script = tmp_path / "script"
    script.write_text(interrex("completion", shell))
    output(shell, "-n", str(script))


@pytest.mark.parametrize(
    ("typed", "offered"),
    [
        ("interrex sta", ["status"]),
        ("interrex completion ", SHELLS),
        ("interrex run --no-w", ["--no-wait"]),
        ("interrex run --name x --no-w", ["--no-wait"]),
        ("interrex run --name = x --no-w", ["--no-wait"]),
        ("interrex run --protocol ", ["lease", "quorum"]),
        ("interrex run --protocol = q", ["quorum"]),
        ("interrex run --protocol =", ["lease", "quorum"]),
        ("interrex run -n -- interrex-no-such-comm", []),
        ("interrex run -n -- mapfil", ["mapfile"]),
        ("interrex status --no-w", []),
    ],
)
def test_bash_completes(typed: str, offered: list[str]):
    words = " ".join(f"'{word}'" for word in typed.split(" "))
    script = f"""{interrex("completion", "bash")}
        COMP_WORDS=({words}); COMP_CWORD=$((${{#COMP_WORDS[@]}} - 1))
        _interrex; printf '%s\\n' "${{COMPREPLY[@]}}" """
    assert output("bash", "--norc", "-c", script).split() == offered


@pytest.mark.parametrize(
    ("typed", "offered"),
    [
        ("interrex sta", ["status"]),
        ("interrex run -- compge", ["compgen"]),
        ("interrex run -- cat {}/a", ["{}/a file"]),
        ("interrex run --tls-ca {}/a", ["{}/a file"]),
    ],
)
def test_bash_completes_with_the_builtins_of_macos(
    typed: str, offered: list[str], tmp_path: pathlib.Path
):
    (tmp_path / "a file").touch()
    script = f"""enable -n mapfile readarray compopt
        {interrex("completion", "bash")}
        COMP_WORDS=({typed.format(tmp_path)}); COMP_CWORD=$((${{#COMP_WORDS[@]}} - 1))
        _interrex; printf '%s\\n' "${{COMPREPLY[@]}}" """
    lines = output("bash", "--norc", "-c", script).splitlines()
    assert lines == [word.format(tmp_path) for word in offered]


def test_another_shell_is_refused():
    done = subprocess.run([PROGRAM, "completion", "csh"], capture_output=True, text=True)
    assert (done.returncode, done.stdout) == (64, "")
    assert "bash, zsh and fish" in done.stderr
