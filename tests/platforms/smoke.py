"""Starts the jar, pushes, searches, flushes, restarts and redacts: smoke.py [--wine ROOT] JAR JAVA..."""

import json
import os
import pathlib
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Callable

# Only a hang takes this long, even under emulation.
PATIENCE_SECONDS = 900
USERS = ["4711", 'say "hi"\\', "東京"]
TRACES_PER_USER = 3
CTRL_C = b"\x03"

is_windows = sys.argv[1] == "--wine"
root = pathlib.Path(sys.argv[2] if is_windows else "/")
jar, *java = sys.argv[3 if is_windows else 1 :]
folder = pathlib.Path(tempfile.mkdtemp(prefix="smoke test ", dir=root / "tmp"))
sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(3)]
http_port, grpc_port, otlp_port = (one.getsockname()[1] for one in sockets)
for one in sockets:
    one.close()
keyboard, terminal = os.openpty()
url = f"http://127.0.0.1:{http_port}"


def native(path: pathlib.Path) -> str:
    return "Z:\\" + str(path.relative_to(root)).replace("/", "\\") if is_windows else str(path)


def call(address: str, tenant: str = "shop", body: object = None) -> int:
    headers = {"X-Scope-OrgID": tenant, "Content-Type": "application/json"}
    request = urllib.request.Request(address, None if body is None else json.dumps(body).encode(), headers)
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=PATIENCE_SECONDS) as response:
            return response.status
    except urllib.error.HTTPError as refusal:
        return refusal.code
    except OSError:
        return 0


def check(what: str, found: object, expected: object) -> None:
    if found != expected:
        sys.exit(f"FAILED {what}: found {found!r}, expected {expected!r}. The logs are in {folder}")
    print("ok", what, flush=True)


def await_true(what: str, condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not condition() and server.poll() is None and time.monotonic() < deadline:
        time.sleep(0.5)
    check(what, condition(), True)


def start() -> subprocess.Popen[bytes]:
    """Wine delivers Ctrl+C only to the programs of a terminal."""
    with open(folder / "server.log", "ab") as log:
        command = ["setsid", "--ctty", *java, "-jar", jar, "--config.file", native(folder / "tempo.yaml")]
        return subprocess.Popen(command, stdin=terminal, stdout=log, stderr=log)


def stop() -> None:
    os.write(keyboard, CTRL_C)
    server.wait(PATIENCE_SECONDS)


def tempo(*arguments: str) -> str:
    command = [*java, "-jar", jar, *arguments, "--url", url, "--tenant", "shop", "--timeout", f"{PATIENCE_SECONDS}s"]
    # Longer than the command's own timeout, whose message says more.
    result = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, timeout=2 * PATIENCE_SECONDS, check=False)
    if result.returncode != 0:
        sys.exit(f"FAILED {arguments}: exit code {result.returncode}, {result.stderr.decode(errors='replace')}")
    return result.stdout.decode(errors="replace")


def push(tenant: str) -> int:
    now = time.time_ns()
    spans = [
        {
            "traceId": f"{number + 1:032x}",
            "spanId": f"{number + 1:016x}",
            "name": "GET /",
            "startTimeUnixNano": now - 2 * 10**9,
            "endTimeUnixNano": now - 10**9,
            "attributes": [{"key": "user.id", "value": {"stringValue": user}}],
        }
        for number, user in enumerate(USERS * TRACES_PER_USER)
    ]
    return call(f"http://127.0.0.1:{otlp_port}/v1/traces", tenant, {"resourceSpans": [{"scopeSpans": [{"spans": spans}]}]})


def query_of(user: str) -> str:
    return "{ span.user.id = %s }" % json.dumps(user, ensure_ascii=False)


def count(*query: str) -> int:
    return len(json.loads(tempo("query", "search", *query, "--json")).get("traces", []))


settings = {
    "multitenancy_enabled": True,
    "server": {"http_listen_port": http_port, "grpc_listen_port": grpc_port},
    "distributor": {"receivers": {"otlp": {"protocols": {"http": {"endpoint": f"127.0.0.1:{otlp_port}"}}}}},
    "storage": {"trace": {"backend": "local", "local": {"path": native(folder / "blocks")}}},
    "live_store": {
        "wal": {"path": native(folder / "live")},
        "shutdown_marker_dir": native(folder / "marker"),
        "max_trace_idle": "1s",
        "max_block_duration": "5s",
    },
    "querier": {"search": {"query_timeout": f"{PATIENCE_SECONDS}s"}},
    "backend_scheduler": {"local_work_path": native(folder / "work")},
}
(folder / "tempo.yaml").write_text(json.dumps(settings))
(folder / "query.txt").write_text(query_of(USERS[2]) + "\r\n", encoding="utf-8-sig")
server = start()
try:
    await_true("start", lambda: call(url + "/ready") == 200)
    check("push", push("shop"), 200)
    for name in ["Shop", "dot.", "a*b", "nul"]:
        check(f"push as the tenant {name}", push(name), 400 if is_windows else 200)
    check("search with a quoted value", count(query_of(USERS[0])), TRACES_PER_USER)
    check("search with quotes and a backslash in the value", count(query_of(USERS[1])), TRACES_PER_USER)
    check("search from a file", count("--query-file", native(folder / "query.txt")), TRACES_PER_USER)
    await_true("flush", lambda: any(folder.glob("blocks/shop/*/meta.json")))
    stop()
    check("stop", server.returncode, 0)
    server = start()
    await_true("restart", lambda: call(url + "/ready") == 200)
    check("search after the restart", count("{ }"), len(USERS) * TRACES_PER_USER)
    tempo("redact", query_of(USERS[0]), "--yes", "--wait")
    check("redact", count("{ }"), (len(USERS) - 1) * TRACES_PER_USER)
    stop()
finally:
    if server.poll() is None:
        os.killpg(server.pid, signal.SIGKILL)
subprocess.run(["rm", "-rf", folder], check=True)
