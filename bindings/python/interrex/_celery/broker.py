"""The options of an election that is held on Celery's Redis broker.

They follow kombu's Redis transport, with two exceptions. A server's certificate and name are
verified unless ``ssl_cert_reqs`` is none. And the database is always the URL's, where running beats
hold their election. A setting that adds security and has no equivalent is refused.
"""

from __future__ import annotations

import os
import ssl
from collections.abc import Mapping
from typing import Any
from urllib.parse import parse_qsl, quote, urlencode, urlsplit

from celery.utils.imports import symbol_by_name
from celery.utils.log import get_logger

from interrex._errors import ConfigError

LOGGER = get_logger("celery.beat")

_PORT = 6379
_SINGLE = ("redis:", "rediss:", "redis+socket:")
_TRANSPORTS = ("redis", "rediss")
_AUTHORITIES = ("ssl_ca_certs", "ssl_ca_path", "ssl_ca_data")
_INHERITED = (*_AUTHORITIES, "ssl_certfile", "ssl_keyfile", "ssl_cert_reqs")
_UNVERIFIED = (None, ssl.CERT_NONE, "none", "CERT_NONE")
_VERIFIED = (ssl.CERT_REQUIRED, "required", "CERT_REQUIRED")
_VERIFIED_IF_SENT = (ssl.CERT_OPTIONAL, "optional", "CERT_OPTIONAL")  # a server always sends one


def connection_of(app: Any) -> Any:
    """Return kombu's description of the broker that tasks are sent to. It does not connect."""
    try:
        return app.connection_for_write()
    except (KeyError, TypeError, ValueError) as error:  # its text may quote part of a password
        raise ConfigError(
            f"kombu cannot read the broker's settings ({type(error).__name__}): check the URL's "
            "scheme and parameters, and percent-encode its password",
            "CONFIG",
        ) from None


def inherited_options(app: Any, given: Mapping[str, Any]) -> dict[str, Any]:
    """Return the options that the broker implies; none where $INTERREX_URL applies instead."""
    broker = app.conf.broker_write_url or ""
    is_single = isinstance(broker, str) and broker.startswith(_SINGLE) and ";" not in broker
    if not is_single and "INTERREX_URL" in os.environ:
        return {}
    connection = connection_of(app)
    urls = list(connection.alt) or [broker]
    query = dict(parse_qsl(urlsplit(urls[0]).query))
    is_sentinel = connection.transport_cls == "sentinel" or urls[0].startswith("sentinel:")
    is_redis = connection.transport_cls in _TRANSPORTS or urls[0].startswith(_SINGLE)
    if not is_sentinel and not (is_redis and len(set(urls)) == 1):
        # Beats that have failed over to different servers would each elect a leader.
        raise _refusal("the broker is neither a single Redis server nor behind Sentinel")

    options: dict[str, Any] = {}
    provider = getattr(connection, "credential_provider", None) or query.get("credential_provider")
    if provider and "credentials" not in given:
        provider = symbol_by_name(provider)() if isinstance(provider, str) else provider
        options["credentials"] = provider.get_credentials
    if urls[0].startswith("redis+socket:"):
        return {**options, "url": urls[0]}

    tls = _tls_settings(app.conf.broker_use_ssl, urls[0], query)
    if tls is not None:
        options |= _tls_options(tls, given)
    parameters = {}
    scheme = "redis" if tls is None else "rediss"
    if is_sentinel:
        scheme += "+sentinel"
        place = _sentinels(connection, urls)
        parameters = _sentinel_login(connection.transport_options.get("sentinel_kwargs"), tls)
    else:
        place = _address(connection.hostname, connection.port)
    database = urlsplit(urls[0]).path.strip("/") if "://" in urls[0] else ""
    url = f"{scheme}://{_login(connection)}{place}" + (f"/{database}" if database else "")
    if parameters:
        url += "?" + urlencode(parameters, quote_via=quote)
    return {**options, "url": url}


def refuse_unencrypted(app: Any, given: Mapping[str, Any]) -> None:
    """Refuse a URL of the election's own that names the broker's TLS port without TLS."""
    url = given["url"]
    if not isinstance(url, str) or not url.startswith("redis:") or given.get("tls"):
        return
    connection = connection_of(app)
    if connection.transport_cls not in _TRANSPORTS:  # RabbitMQ, say, has another default port
        return
    try:
        own = urlsplit(url)
        is_broker = (own.hostname, own.port or _PORT) == (
            connection.hostname,
            int(connection.port or _PORT),
        )
    except ValueError:  # the election refuses it, without quoting a password
        return
    if is_broker and connection.ssl and isinstance(connection.ssl, Mapping):
        raise ConfigError(
            "interrex_url is unencrypted, but the broker uses TLS at that address: leave "
            "interrex_url out to inherit the broker's settings, or write rediss://",
            "CONFIG",
        )


def _refusal(why: str) -> ConfigError:
    return ConfigError(
        f"beat cannot hold its election on the broker: {why}. For a separate connection, set "
        "interrex_url to a Redis or PostgreSQL URL",
        "CONFIG",
    )


def _login(connection: Any) -> str:
    user, password = (quote(text or "", "") for text in (connection.userid, connection.password))
    if password:
        return f"{user}:{password}@"
    return f"{user}@" if user else ""


def _address(host: str | None, port: int | None) -> str:
    host = host or "127.0.0.1"
    return (f"[{host}]" if ":" in host else host) + (f":{port}" if port else "")


def _tls_settings(use_ssl: object, url: str, query: Mapping[str, str]) -> Mapping[str, Any] | None:
    """Return redis-py's TLS arguments; None for an unencrypted broker."""
    if in_url := {name: value for name, value in query.items() if name.startswith("ssl_")}:
        return in_url  # they replace broker_use_ssl as a whole
    if use_ssl and isinstance(use_ssl, Mapping):
        return use_ssl
    if url.startswith("rediss:"):
        return {}
    if "ssl" in query:
        raise _refusal("kombu cannot use the URL's ssl parameter; write rediss://")
    if use_ssl:  # a refusal would protect nothing: every worker connects in the same way
        LOGGER.warning(
            "beat: broker_use_ssl is not a dict, so kombu ignores it and connects unencrypted. "
            'Write {"ssl_cert_reqs": ssl.CERT_REQUIRED}, or remove it'
        )
    return None


def _is_met(name: str, value: Any, given: Mapping[str, Any]) -> bool:
    """Whether a TLS argument without an equivalent asks for nothing that the election lacks."""
    if name == "ssl_min_version":
        return not value or (isinstance(value, int) and value <= ssl.TLSVersion.TLSv1_2)
    if name == "ssl_password" and "tls_key" in given:
        return True
    return not value or name in ("ssl_check_hostname", "ssl_exclude_verify_flags")


def _tls_options(tls: Mapping[str, Any], given: Mapping[str, Any]) -> dict[str, Any]:
    for name, value in tls.items():
        if name not in _INHERITED and not _is_met(name, value, given):
            raise _refusal(f"the election has no equivalent of the TLS setting {name}")
    options: dict[str, Any] = {}
    requirement = tls.get("ssl_cert_reqs", ssl.CERT_REQUIRED)
    if requirement in _UNVERIFIED:
        if "tls_ca" not in given and "tls_server_name" not in given:  # they ask for verification
            options["tls_verify"] = False
    elif requirement not in (*_VERIFIED, *_VERIFIED_IF_SENT):
        raise _refusal("ssl_cert_reqs must be required, optional or none")
    named = [name for name in _AUTHORITIES if tls.get(name)]
    if named[1:] and "tls_ca" not in given:
        raise _refusal(f"the election takes only one of {' and '.join(named)}, or interrex_tls_ca")
    if named:
        authority = tls[named[0]]
        is_der = named[0] == "ssl_ca_data" and not isinstance(authority, str)
        options["tls_ca"] = ssl.DER_cert_to_PEM_cert(authority) if is_der else authority
    if certificate := tls.get("ssl_certfile"):
        options["tls_cert"] = certificate
        options["tls_key"] = tls.get("ssl_keyfile") or certificate  # one file may hold both
    return options


def _sentinels(connection: Any, urls: list[str]) -> str:
    """Return the sentinels' addresses, and their name for the primary."""
    name = connection.transport_options.get("master_name")
    if not name:
        raise _refusal("broker_transport_options has no master_name")
    listed = [urlsplit(url) for url in urls[1:] if url.startswith("sentinel:")]
    addresses = [_address(connection.hostname, connection.port)]
    addresses += [_address(url.hostname, url.port) for url in listed]
    return f"{','.join(dict.fromkeys(addresses))}/{quote(name, '')}"


def _sentinel_login(
    arguments: Mapping[str, Any] | None, tls: Mapping[str, Any] | None
) -> dict[str, str]:
    """Return the URL parameters for ``sentinel_kwargs``."""
    arguments = arguments or {}
    own_tls = {name: value for name, value in arguments.items() if name.startswith("ssl_")}
    if (own_tls if arguments.get("ssl") else None) != tls:
        raise _refusal(
            "the election uses the same TLS settings for the sentinels and the primary, but "
            "those in sentinel_kwargs differ from broker_use_ssl"
        )
    if arguments.get("credential_provider"):
        raise _refusal("the election has no equivalent of credential_provider in sentinel_kwargs")
    names = ("username", "password")
    return {f"sentinel_{name}": arguments[name] for name in names if arguments.get(name)}
