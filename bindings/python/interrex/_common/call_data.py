"""The payloads, answers and failures of calls as bytes, in the format that all languages share."""

from __future__ import annotations

import contextlib
import enum
import math
import traceback
from typing import Any

from interrex._common import json_values
from interrex._errors import HandlerError, error_for
from interrex._types import Json

_NAME_MAX, _TEXT_MAX = 100, 700  # characters, which fit every backend at six bytes each
RUN_NOW = "interrex:run"  # IRX_RUN_NOW


class CallOutcome(enum.IntEnum):
    """The core's `irx_call_outcome`."""

    DONE = 0
    FAILED = 1
    DECLINED = 2
    INTERRUPTED = 3
    UNAVAILABLE = 4


def encode_value(what: str, value: Json) -> bytes:
    return b"" if value is None else json_values.encode(what, value)


def decode_value(what: str, data: bytes) -> Json:
    try:
        return json_values.decode(data) if data else None
    except ValueError as why:
        raise error_for("FOREIGN", f"{what} is not valid JSON ({len(data)} bytes: {why})") from None


def encode_failure(error: BaseException, limit: int) -> bytes:
    """Describe an exception, and leave out what does not fit."""
    name = type(error).__name__[:_NAME_MAX]
    try:
        message = _encodable(str(error))
    except Exception:
        message = "its message cannot be printed"
    short = {"name": name, "message": message[:_TEXT_MAX]}
    with contextlib.suppress(Exception):  # a failure must be answered, whatever it holds
        stack = _encodable("".join(traceback.format_exception(error, chain=False)))
        details = _details_of(error)
        numbers = {key: value for key, value in details.items() if not isinstance(value, str)}
        for version in (
            {"name": name, "message": message, "stack": stack, "details": details},
            {**short, "details": details},
            {**short, "details": numbers},
        ):
            if len(data := json_values.encode("failure", version)) <= limit:
                return data
    return json_values.encode("failure", short)


def decode_failure(call: str, data: bytes) -> HandlerError:
    """Return the exception for the caller. A handler in C may say nothing, or plain text."""
    try:
        failure = json_values.decode(data)
    except ValueError:
        failure = None

    def field(key: str, kind: type, default: Any) -> Any:
        value = failure.get(key) if isinstance(failure, dict) else None
        return value if isinstance(value, kind) else default

    name = field("name", str, "Error")
    message = field("message", str, data.decode(errors="replace") or "no reason was given")
    told = f"{name}: {message}" if message else name
    error = HandlerError(f'the handler of the call "{call}" failed: {told}', "HANDLER_FAILED")
    error.name, error.message = name, message
    error.stack, error.details = field("stack", str, None), field("details", dict, {})
    if error.stack:
        error.add_note(f"In the handler:\n{error.stack.rstrip()}")
    return error


def _encodable(text: str) -> str:
    return text.encode(errors="backslashreplace").decode()


def _details_of(error: BaseException) -> dict[str, Json]:
    """Return only public scalars, since the objects on an exception often hold credentials."""
    return {
        key: _encodable(value) if isinstance(value, str) else value
        for key, value in vars(error).items()
        if not key.startswith("_") and key not in ("name", "message", "stack")
        if isinstance(value, str | int) or (isinstance(value, float) and math.isfinite(value))
    }
