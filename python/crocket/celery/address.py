"""Turns Celery's URL and options for the broker into client settings."""

from __future__ import annotations

from typing import Any

from kombu.utils.url import url_to_parts

DEFAULT_PORT = 9876

# kombu keeps its rules for retries among the transport's options.
_OPTIONS_OF_KOMBU = frozenset({
    "callback", "connect_retries_timeout", "errback", "interval_max", "interval_start", "interval_step",
    "max_retries", "on_revive", "retry_errors",
})  # fmt: skip


def settings_of(connection: Any) -> dict[str, Any]:
    """Read a kombu.Connection. The library refuses an unknown option, so a misspelt one cannot turn TLS off."""
    if connection.ssl:
        raise ValueError(
            "broker_use_ssl does not apply to Crocket: "
            "put tls_enable and tls_client_trustCertPath into broker_transport_options"
        )
    options = {name: value for name, value in connection.transport_options.items() if name not in _OPTIONS_OF_KOMBU}
    return {
        "namesrvAddr": _name_servers(connection),
        "accessKey": connection.userid,
        "secretKey": connection.password,
        **options,
    }


def _name_servers(connection: Any) -> str | None:
    """List the hosts of all URLs. kombu would try one at a time, but the library changes to another by itself."""
    urls = [url_to_parts(url if "://" in url else f"crocket://{url}") for url in connection.alt] or [connection]
    return ";".join(_address(url.hostname, url.port) for url in urls if url.hostname) or None


def _address(host: str, port: int | None) -> str:
    bracketed = f"[{host}]" if ":" in host else host
    return f"{bracketed}:{port or DEFAULT_PORT}"
