"""The core declares what it uses of libpq and OpenSSL itself, so that it builds without their
headers. Here the compiler compares those prototypes, layouts and numbers with the real ones."""

import pathlib
import re
import subprocess

import pytest

CORE = pathlib.Path(__file__).resolve().parents[2] / "core"
LIBPQ = "medium/postgres/libpq/library.h"
OPENSSL = "medium/server/openssl.h"
ERRORS = "medium/server/tls_error.c"

NUMBERS = {
    "IRX_PQ_OK": "CONNECTION_OK",
    "IRX_PQ_BAD": "CONNECTION_BAD",
    "IRX_PQ_STARTED": "CONNECTION_STARTED",
    "IRX_PQ_NEEDED": "CONNECTION_NEEDED",
    "IRX_PQ_POLL_FAILED": "PGRES_POLLING_FAILED",
    "IRX_PQ_POLL_READING": "PGRES_POLLING_READING",
    "IRX_PQ_POLL_WRITING": "PGRES_POLLING_WRITING",
    "IRX_PQ_POLL_OK": "PGRES_POLLING_OK",
    "IRX_PQ_EMPTY_QUERY": "PGRES_EMPTY_QUERY",
    "IRX_PQ_COMMAND_OK": "PGRES_COMMAND_OK",
    "IRX_PQ_TUPLES_OK": "PGRES_TUPLES_OK",
    "IRX_PQ_FATAL_ERROR": "PGRES_FATAL_ERROR",
    "IRX_PQ_ERRORS_VERBOSE": "PQERRORS_VERBOSE",
    "IRX_PQ_SEVERITY": "PG_DIAG_SEVERITY_NONLOCALIZED",
    "IRX_PQ_SQLSTATE": "PG_DIAG_SQLSTATE",
    "IRX_PQ_MESSAGE": "PG_DIAG_MESSAGE_PRIMARY",
    "INIT_NO_LOAD_CONFIG": "OPENSSL_INIT_NO_LOAD_CONFIG",
    "INIT_NO_ATEXIT": "OPENSSL_INIT_NO_ATEXIT",
    "VERSION_STRING": "OPENSSL_VERSION_STRING",
    "CTRL_INFO": "BIO_CTRL_INFO",
    "CTRL_MODE": "SSL_CTRL_MODE",
    "CTRL_SESSION_CACHE": "SSL_CTRL_SET_SESS_CACHE_MODE",
    "CTRL_HOST_NAME": "SSL_CTRL_SET_TLSEXT_HOSTNAME",
    "CTRL_LEAST_VERSION": "SSL_CTRL_SET_MIN_PROTO_VERSION",
    "CTRL_CHAIN_CERTIFICATE": "SSL_CTRL_CHAIN_CERT",
    "MODE_RELEASE_BUFFERS": "SSL_MODE_RELEASE_BUFFERS",
    "CACHE_OURS": "SSL_SESS_CACHE_CLIENT | SSL_SESS_CACHE_NO_INTERNAL",
    "VERSION_1_2": "TLS1_2_VERSION",
    "SHUT_DOWN": "SSL_SENT_SHUTDOWN | SSL_RECEIVED_SHUTDOWN",
    "WANT_READ": "SSL_ERROR_WANT_READ",
    "ENDED": "SSL_ERROR_ZERO_RETURN",
    "NO_RENEGOTIATION": "SSL_OP_NO_RENEGOTIATION",
    "SUBJECT_NAMES": "NID_subject_alt_name",
    "REASON_BITS": "ERR_REASON_MASK",
    "VERIFY_NOTHING": "SSL_VERIFY_NONE",
    "VERIFY_SERVER": "SSL_VERIFY_PEER",
    "PARTIAL_CHAIN": "X509_V_FLAG_PARTIAL_CHAIN",
    "USAGE_CLIENT": "XKU_SSL_CLIENT",
    "USAGE_ANY": "XKU_ANYEKU",
}
OUR_OWN = {"STORY_MAX"}

HEADERS = """
#include <libpq-fe.h>
#include <openssl/err.h>
#include <openssl/hmac.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#define SAME(a, b) __builtin_types_compatible_p(__typeof__(a), __typeof__(b))
"""
STRUCTS = {"irx__pq_option": "PQconninfoOption", "irx__pq_notify": "PGnotify"}
# Where we write int for one of libpq's enumerations.
ENUMS = {
    "connectPoll": "PostgresPollingStatusType",
    "status": "ConnStatusType",
    "setErrorVerbosity": "PGVerbosity",
    "resultStatus": "ExecStatusType",
}


@pytest.fixture
def sources():
    paths = [CORE / LIBPQ, *CORE.glob("medium/server/openssl.[ch]")]
    paths += CORE.glob("medium/server/tls*.c")
    return {str(path.relative_to(CORE)): path.read_text() for path in paths}


def functions(header):
    found = re.findall(r"^    X\(([^,]+), (\w+),[\s\\]+(\([^)]*\))\)", header, re.M)
    assert len(found) == header.count("    X(") > 0
    return [(name, f"{result} {arguments}") for result, name, arguments in found]


def claims(sources):
    """Pairs of a name and a constant expression that must hold."""
    for name, ours in functions(sources[OPENSSL]):
        yield name, f"SAME({name}, {ours})"
    for name, ours in functions(sources[LIBPQ]):
        for mine, real in (STRUCTS | {"int": ENUMS.get(name, "int")}).items():
            ours = re.sub(rf"\b{mine}\b", real, ours)
        yield f"PQ{name}", f"SAME(PQ{name}, {ours})"
    yield "SSL_pending", "SAME(SSL_pending, int(const SSL *))"
    for name in ENUMS.values():
        yield name, f"sizeof({name}) == sizeof(int)"

    for ours, real in STRUCTS.items():
        body = re.search(rf"struct {ours} {{(.*?)}}", sources[LIBPQ], re.S)[1]
        for field in re.findall(r"(\w+);", body):
            yield field, f"offsetof({ours}, {field}) == offsetof({real}, {field})"
            yield field, f"SAME((({ours} *)0)->{field}, (({real} *)0)->{field})"
    # Options come in arrays. Of a notification, only the leading public fields are read.
    yield "irx__pq_option", "sizeof(irx__pq_option) == sizeof(PQconninfoOption)"

    for ours, real in NUMBERS.items():
        yield ours, f"{ours} == ({real})"
    # The numbers of errors are named in the comments beside them.
    for number, rest in re.findall(r"^    (?:case |{)(\d+)(.*)", sources[ERRORS], re.M):
        name = re.search(r"/\* (\w+) \*/", rest)[1]
        if name.islower():
            yield name, f"{number} == SSL_AD_REASON_OFFSET + SSL_AD_{name.upper()}"
        else:
            yield name, f"{number} == {name if name.startswith('X509') else 'SSL_R_' + name}"


def definitions(text):
    text = re.sub(r"/\*.*?\*/", "", text, flags=re.S)
    found = re.findall(r"^enum {[^}]*};|^#define \w+ [(\d].*", text, re.M)
    return "\n".join(each for each in found if re.search(r"[\d']", each))


def mismatches(sources):
    program = [HEADERS, sources[LIBPQ], sources[OPENSSL]]
    program += [definitions(text) for name, text in sources.items() if name.endswith(".c")]
    program += [f'_Static_assert({claim}, "differs: {name}");' for name, claim in claims(sources)]
    flags = subprocess.check_output(["pkg-config", "--cflags", "libpq", "openssl"], text=True)
    command = ["cc", "-fsyntax-only", "-w", f"-I{CORE}/include", *flags.split(), "-xc", "-"]
    done = subprocess.run(command, input="\n".join(program), capture_output=True, text=True)
    names = set(re.findall(r"differs: (\w+)", done.stderr))
    assert done.returncode == 0 or names, done.stderr
    return names


def test_our_declarations_match_the_real_headers(sources):
    assert mismatches(sources) == set()


def test_every_number_is_compared(sources):
    text = definitions("\n".join(sources.values()))
    assert set(re.findall(r"\b[A-Z]\w+\b(?!\()", text)) == set(NUMBERS) | OUR_OWN


def test_mistakes_are_found(sources):
    mistakes = {
        "SSL_ctrl": (OPENSSL, "X(long, SSL_ctrl", "X(int, SSL_ctrl"),
        "PQresultErrorField": (LIBPQ, "int field", "long field"),
        "be_pid": (LIBPQ, "int be_pid", "short be_pid"),
        "IRX_PQ_NEEDED": (LIBPQ, "NEEDED = 8", "NEEDED = 7"),
        "SUBJECT_NAMES": (ERRORS, "NAMES = 85", "NAMES = 86"),
        "X509_V_ERR_HOSTNAME_MISMATCH": (ERRORS, "case 62", "case 63"),
        "unknown_ca": (ERRORS, "{1048", "{1047"),
    }
    for file, right, wrong in mistakes.values():
        sources[file] = sources[file].replace(right, wrong)
    assert mismatches(sources) == set(mistakes)
