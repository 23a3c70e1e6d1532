"""Locks of Holdfast through its sidecar, and fences for transactions.

Copy this file into your project. It needs Python 3.11 or later, and only the standard
library. docs/sidecar.md describes it.
"""

import contextlib
import hashlib
import http.client
import json
import os
import re
import socket
import threading
import time
from collections.abc import Mapping, Sequence
from types import TracebackType
from typing import Any, Literal, Protocol, Self


class HoldError(Exception):
    """A hold was refused or lost. For a refusal, `args[0]` is the sidecar's answer."""


class FencedError(Exception):
    """A higher token was committed: roll back, and stop."""

    def __init__(self, resource: str, token: int, highest_seen: int) -> None:
        super().__init__(resource, token, highest_seen)
        self.resource, self.token, self.highest_seen = resource, token, highest_seen

    def __str__(self) -> str:
        return (
            f"{self.resource!r} refuses token {self.token}: "
            "a higher one was here already"
        )


class FenceUsageError(Exception):
    """The fence would protect nothing. The message says what to correct."""


class OutdatedSnapshotError(Exception):
    """MySQL would hide an earlier holder's commit: roll back, and run it again."""

    # That of a serialization failure, which PostgreSQL reports in the same case.
    sqlstate = "40001"


def now() -> float:
    """Seconds on a clock that counts a suspend, as CLOCK_MONOTONIC does on macOS."""
    return time.clock_gettime(getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC))


# A sidecar that runs answers a renewal within this time.
_ANSWER_SECONDS = 0.25
# How long a late renewal waits for its answer.
_LATE_ANSWER_SECONDS = 2
# The sidecar waits up to 10 s for the cluster.
_CLUSTER_SECONDS = 15
_RETRY_SECONDS = 0.02
_NO_ANSWER = (OSError, http.client.HTTPException)


class Hold:
    """Holds `locks` during one `with` block, and renews them in a thread.

    `locks` and `options` are the fields of `POST /v1/holds`, with times in
    milliseconds. Entering raises HoldError for a refusal, and OSError or HTTPException
    if the sidecar does not answer. Leaving raises HoldError if the hold was lost.

    A hold belongs to the process that entered it. In a forked child it counts as lost,
    and the child neither renews nor releases it.
    """

    tokens: dict[str, int]
    """The fencing token of each lock, by its name."""

    def __init__(
        self,
        socket_path: str | os.PathLike[str],
        locks: Sequence[Mapping[str, object]],
        **options: Any,
    ) -> None:
        self.certain_until = 0.0
        """The time of `now()` at which the last `validFor` ends."""
        self._request: dict[str, Any] = {"locks": locks, **options}
        self._socket_path = os.fspath(socket_path)
        # It stays open, so that renewals do not queue behind new callers.
        self._connection = _Connection(self._socket_path)
        self._renewing = threading.Lock()
        self._used = threading.Lock()
        self._lost = threading.Event()
        self._owner: int | None = None

    def __enter__(self) -> Self:
        if not self._used.acquire(blocking=False):
            raise RuntimeError("a Hold serves one with statement: create a new one")
        self._owner = os.getpid()
        sent, wait = now(), self._request.get("timeout")
        timeout = None if wait is None else wait / 1000 + _CLUSTER_SECONDS
        body = json.dumps(self._request)
        status, answer = self._connection.call("POST", "/v1/holds", timeout, body)
        if status != 201:
            self._connection.close()
            raise HoldError(answer)
        self._path = f"/v1/holds/{answer['id']}"
        self.tokens = {lock["name"]: lock["fencingToken"] for lock in answer["locks"]}
        self.certain_until = sent + answer["validFor"] / 1000
        try:
            threading.Thread(target=self._keep, daemon=True).start()
            if not self.is_certain():
                raise HoldError("the hold was lost before the work began")
        except BaseException:
            self._release()
            raise
        return self

    def __exit__(
        self,
        error_type: type[BaseException] | None,
        error: BaseException | None,
        traceback: TracebackType | None,
    ) -> None:
        if self._is_inherited():
            if error_type is None:
                raise HoldError("the hold belongs to the parent of this process")
            return
        was_lost, was_in_time = self._lost.is_set(), now() < self.certain_until
        status = self._release()
        has_lasted = status == 204 or (status != 410 and was_in_time)
        if error_type is None and (was_lost or not has_lasted):
            raise HoldError("the hold was lost during the work")

    @property
    def lost(self) -> threading.Event:
        """Set when the hold has ended, or the sidecar does not answer in time."""
        if not self._is_inherited():
            return self._lost
        # Another thread may have had the lock of the parent's event during the fork.
        lost = threading.Event()
        lost.set()
        return lost

    def is_certain(self) -> bool:
        """Whether the hold is within a `validFor`. False is final.

        If the last one has passed, as after a pause, this asks the sidecar first, and
        waits for as long as the hold is in doubt there.
        """
        while self._owner == os.getpid() and not self._lost.is_set():
            if now() < self.certain_until:
                return True
            self._renew()
        return False

    def _is_inherited(self) -> bool:
        return self._owner not in (None, os.getpid())

    def _keep(self) -> None:
        try:
            while not self._lost.wait(
                max((self.certain_until - now()) / 3, _RETRY_SECONDS)
            ):
                self._renew()
        finally:
            self._lost.set()
            with self._renewing:
                self._connection.close()

    def _renew(self) -> None:
        with self._renewing:
            if self._lost.is_set():
                return
            sent, is_reused = now(), self._connection.sock is not None
            left = self.certain_until - sent
            timeout = left if left > _ANSWER_SECONDS else _LATE_ANSWER_SECONDS
            try:
                status, answer = self._connection.call(
                    "POST", f"{self._path}/renew", timeout
                )
            except _NO_ANSWER as error:
                # Neither of these says anything about the sidecar, so ask again.
                was_closed = is_reused and isinstance(error, ConnectionError)
                was_paused = now() > sent + timeout + _ANSWER_SECONDS
                if now() >= self.certain_until and not (was_closed or was_paused):
                    self._lost.set()
                return
            if status == 200:
                until = sent + answer["validFor"] / 1000
                self.certain_until = max(self.certain_until, until)
            elif status == 503 and answer["retryable"]:  # the hold is in doubt
                self._lost.wait(_RETRY_SECONDS)
            elif status == 410 or now() >= self.certain_until:
                self._lost.set()

    def _release(self) -> int | None:
        """Returns the status. Without an answer, the hold ends with its `ttl`."""
        self._lost.set()
        try:
            with contextlib.closing(_Connection(self._socket_path)) as connection:
                return connection.call("DELETE", self._path, _CLUSTER_SECONDS)[0]
        except _NO_ANSWER:
            return None


class _Connection(http.client.HTTPConnection):
    def __init__(self, socket_path: str) -> None:
        super().__init__("localhost")
        self._socket_path = socket_path

    def call(
        self, method: str, path: str, timeout: float | None, body: str | None = None
    ) -> tuple[int, Any]:
        try:
            if self.sock is None:
                self.sock = socket.socket(socket.AF_UNIX)
                self.sock.settimeout(timeout)
                self.sock.connect(self._socket_path)
            self.sock.settimeout(timeout)
            self.request(method, path, body)
            response = self.getresponse()
            return response.status, json.loads(response.read() or "{}")
        except BaseException:
            self.close()  # the next call connects again
            raise


class Cursor(Protocol):
    """What the fence needs of a DB-API cursor. Rows may be sequences or mappings."""

    def execute(self, statement: Any, /) -> object: ...

    def fetchall(self) -> Any: ...


def fence_transaction(
    cursor: Cursor,
    dialect: Literal["postgresql", "mysql", "sqlite"],
    resource: str,
    token: int,
    table: str | Sequence[str] = "holdfast_fences",
) -> None:
    """Fences the cursor's transaction, on the same rows as `fenceTransaction`.

    Call it in the outermost transaction, before the first read, and roll back if it
    raises. `resource` is normally the name of the lock, and `table` a name or
    `(schema, name)`. The dialect of MariaDB is "mysql".

    Raises FencedError, FenceUsageError, OutdatedSnapshotError, the errors of the
    driver, and TypeError or ValueError for invalid arguments.
    """
    fence = _FENCES.get(dialect)
    if fence is None:
        raise ValueError(f"dialect must be one of {list(_FENCES)}, not {dialect!r}")
    if not isinstance(resource, str) or type(token) is not int:
        raise TypeError("resource must be a str, and token an int of hold.tokens")
    name = resource.encode()
    if not 1 <= len(name) <= 4096 or 0 in name:
        raise ValueError("resource must have 1 to 4096 bytes, and no NUL")
    if not 1 <= token < 2**53:
        raise ValueError(f"token must be from 1 to 2**53 - 1, not {token}")
    parts = [table] if isinstance(table, str) else list(table)
    if len(parts) not in (1, 2) or not all(map(_PLAIN_NAME.fullmatch, parts)):
        raise ValueError(
            "table must be a name or (schema, name), of ASCII letters, digits, "
            f'"_" and "-", not {table!r}'
        )
    stored = fence(cursor, name, token, parts)
    if stored > token:
        raise FencedError(resource, token, stored)
    # Without its strict mode, MySQL silently stores the highest number that fits.
    if stored < token:
        raise FenceUsageError(
            f"the table has stored {stored} in place of token {token}: "
            "its column token must be a BIGINT"
        )


# Drivers differ in their placeholders, so the statements have none. They contain only
# hex digits, numbers and plain names. Each function returns the token that is stored.

_PLAIN_NAME = re.compile(r"[A-Za-z0-9_-]+")
_OUTSIDE = (
    "fence_transaction ran outside a transaction, where it protects nothing: "
    "begin one first, or switch off autocommit"
)
# MariaDB's own refusal of an outdated snapshot, with innodb_snapshot_isolation.
_ER_CHECKREAD = 1020
_ER_NO_SAVEPOINT = 1305


def _fence_postgresql(cursor: Cursor, name: bytes, token: int, parts: list[str]) -> int:
    key, raw = hashlib.sha256(name).hexdigest(), f"decode('{name.hex()}', 'hex')"
    text = (
        f"CASE getdatabaseencoding() WHEN 'UTF8' THEN convert_from({raw}, 'UTF8') "
        f"ELSE encode({raw}, 'escape') END"
    )
    stored, transaction = _ask(
        cursor,
        f"INSERT INTO {_quote(parts)} AS kept (id, name, token, version) "
        f"VALUES ('{key}', {text}, {token}, 1) ON CONFLICT (id) DO UPDATE "
        "SET token = GREATEST(kept.token, excluded.token), version = kept.version + 1 "
        "RETURNING token, txid_current()",
    )
    if _ask(cursor, "SELECT txid_current()") != [transaction]:
        raise FenceUsageError(_OUTSIDE)
    return stored


def _fence_mysql(cursor: Cursor, name: bytes, token: int, parts: list[str]) -> int:
    key, table = hashlib.sha256(name).hexdigest(), _quote(parts, "`")
    row = f"FROM {table} WHERE id = '{key}'"
    schema = f"'{parts[0]}'" if len(parts) > 1 else "DATABASE()"
    outdated = (
        f"another transaction on {name.decode()!r} has committed since this one first "
        "read: roll back, run it again, and call fence_transaction before any read"
    )
    try:
        # A savepoint lasts only within a transaction.
        cursor.execute("SAVEPOINT holdfast_fence")
        # This locks the row without changing it, which would update the snapshot.
        cursor.execute(
            f"INSERT INTO {table} (id, name, token, version) "
            f"VALUES ('{key}', {_mysql_name(name)}, 0, 0) "
            "ON DUPLICATE KEY UPDATE id = id"
        )
        # FOR UPDATE reads the newest version, and the subquery reads the snapshot.
        version, version_in_snapshot, other_engines = _ask(
            cursor,
            f"SELECT version, COALESCE((SELECT version {row}), -1) AS seen, "
            "(SELECT COUNT(*) FROM information_schema.tables "
            f"WHERE table_schema = {schema} AND table_name = '{parts[-1]}' "
            f"AND engine <> 'InnoDB') AS other_engines {row} FOR UPDATE",
        )
        cursor.execute(
            f"UPDATE {table} SET token = GREATEST(token, {token}), "
            f"version = version + 1 WHERE id = '{key}'"
        )
        cursor.execute("RELEASE SAVEPOINT holdfast_fence")
        [stored] = _ask(cursor, f"SELECT token {row} FOR UPDATE")
    except Exception as error:
        # Drivers have the server's number either in `errno`, or as the first argument.
        numbers = (getattr(error, "errno", None), *error.args[:1])
        if _ER_NO_SAVEPOINT in numbers:
            raise FenceUsageError(_OUTSIDE) from error
        if _ER_CHECKREAD in numbers:
            raise OutdatedSnapshotError(outdated) from error
        raise
    if other_engines != 0:
        raise FenceUsageError(
            f"the table {table} must have ENGINE=InnoDB, or its rows do not stay locked"
        )
    if stored == token and version_in_snapshot != version:
        raise OutdatedSnapshotError(outdated)
    return stored


def _mysql_name(name: bytes) -> str:
    """A column that lacks part of Unicode would refuse some names, and gets escapes."""
    escaped = re.sub(rb"[^\w ./:-]", lambda found: b"%%%02X" % found[0][0], name)
    return (
        "IF(CHARSET(name) = 'utf8mb4', "
        f"_utf8mb4 X'{name.hex()}', _utf8mb4 X'{escaped.hex()}')"
    )


def _fence_sqlite(cursor: Any, name: bytes, token: int, parts: list[str]) -> int:
    [stored] = _ask(
        cursor,
        f"INSERT INTO {_quote(parts)} (id, name, token, version) "
        f"VALUES ('{name.hex()}', CAST(X'{name.hex()}' AS TEXT), {token}, 1) "
        "ON CONFLICT (id) DO UPDATE "
        "SET token = MAX(token, excluded.token), version = version + 1 RETURNING token",
    )
    # By default, sqlite3 begins its transaction only at the first write.
    if not cursor.connection.in_transaction:
        raise FenceUsageError(_OUTSIDE)
    return stored


_FENCES = {
    "postgresql": _fence_postgresql,
    "mysql": _fence_mysql,
    "sqlite": _fence_sqlite,
}


def _quote(parts: list[str], mark: str = '"') -> str:
    return ".".join(f"{mark}{part}{mark}" for part in parts)


def _ask(cursor: Cursor, statement: str) -> list[int]:
    """Runs a statement whose result is one row of numbers."""
    cursor.execute(statement)
    [row] = cursor.fetchall()
    return [int(cell) for cell in (row.values() if isinstance(row, Mapping) else row)]
