"""Copies the jar so that Java 24 runs it: for_java_24.py JAR COPY JAVAP. Remove this once conda-forge has Java 25 for Windows."""

import re
import subprocess
import sys
import zipfile

JAVA_25, JAVA_24 = b"\x00\x45", b"\x00\x44"
# The launcher's check of the version: bipush and if_icmplt.
BELOW_25, BELOW_24 = b"\x10\x19\xa1", b"\x10\x18\xa1"
# An option that is experimental in Java 24, and a harmless one of the same length.
COMPACT_HEADERS = b"-XX:+UseCompactObjectHeaders"
NO_OPTION = b"-Dtempo.unused=".ljust(len(COMPACT_HEADERS), b"x")
# Java 24 warns of the first tag on standard output.
LOG_AOT, LOG_CDS = b"-Xlog:aot=off", b"-Xlog:cds=off"
CLIENT = "io/tempo/app/client/TempoApiClient"
INVOKESTATIC, POP2_NOP_NOP = b"\xb8", b"\x58\x00\x00"


def without_response_limit(client: bytes) -> bytes:
    """Java 24 lacks BodyHandlers.limiting(handler, long). Dropping the long leaves the handler in its place."""
    listing = subprocess.check_output([sys.argv[3], "-c", "-p", "-cp", sys.argv[1], CLIENT], text=True)
    for method in re.findall(r"#(\d+) .*BodyHandlers\.limiting", listing):
        client = client.replace(INVOKESTATIC + int(method).to_bytes(2, "big"), POP2_NOP_NOP)
    return client


def converted(name: str, content: bytes) -> bytes:
    if not name.endswith(".class"):
        return content
    if content[6:8] == JAVA_25:
        content = content[:6] + JAVA_24 + content[8:]
    if name == "io/tempo/launcher/Launcher.class":
        content = content.replace(BELOW_25, BELOW_24)
    if name == CLIENT + ".class":
        content = without_response_limit(content)
    return content.replace(COMPACT_HEADERS, NO_OPTION).replace(LOG_AOT, LOG_CDS)


with zipfile.ZipFile(sys.argv[1]) as jar, zipfile.ZipFile(sys.argv[2], "w") as copy:
    for entry in jar.namelist():
        copy.writestr(entry, converted(entry, jar.read(entry)))
