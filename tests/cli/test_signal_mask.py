"""On macOS, sigprocmask sets the mask of every thread. Called on the core's thread, even just to
restore its mask, it would make the application ignore SIGTERM. No test on Linux can see that."""

import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[2]
# sigprocmask, and what macOS's C library builds on it.
FUNCTIONS = (
    "sigprocmask sigblock sigsetmask sighold sigrelse sigset setjmp longjmp sigsetjmp siglongjmp"
    " tmpfile system wordexp getpass readpassphrase ev_signal_start ev_default_loop"
)
CALL = re.compile(rf"\b(?:{FUNCTIONS.replace(' ', '|')})\(")


def test_no_source_sets_the_signal_mask_of_the_process():
    sources = [*ROOT.glob("core/**/*.[ch]"), *ROOT.glob("bindings/**/*.[ch]")]
    sources += ROOT.glob("bindings/node/native/*.cc")
    assert ROOT / "core/os/posix/trust.c" in sources
    calls = [(path.name, call) for path in sources for call in CALL.findall(path.read_text())]
    assert calls == []
