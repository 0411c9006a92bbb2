#!/bin/sh
# Replaces itself with the JVM, so that signals reach it. io.tempo.launcher.JvmOptions chooses the options.
set -ef
jar=/usr/share/tempo/tempo.jar

# The health check runs beside the server, which has taken the ports of JMX and agents. It needs only the options for TLS.
case " $* " in *" -health "* | *" --health "* | *"-health=true "*)
    tls=$(printf '%s\n' "$JAVA_TOOL_OPTIONS $JDK_JAVA_OPTIONS $_JAVA_OPTIONS" \
        | grep -oE -e "-Djavax\.net\.ssl\.(\"[^\"]*\"|'[^']*'|[^[:space:]\"'])+" || true)
    unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS
    [ -z "$tls" ] || export JAVA_TOOL_OPTIONS="$tls"
esac

# Without a limit these files, of cgroup version 2 and 1, hold "max" or a number of 19 digits.
groups=/sys/fs/cgroup
own_group=$groups$(sed -n 's/^0:://p' /proc/self/cgroup)
limited=false
if grep -qsxE '[0-9]{1,18}' "$own_group/memory.max" $groups/memory.max $groups/memory/memory.limit_in_bytes; then
    limited=true
fi
# The variables may attach agents, which are not for this short JVM.
options=$(env -u JAVA_TOOL_OPTIONS -u JDK_JAVA_OPTIONS -u _JAVA_OPTIONS \
    java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -cp "$jar" io.tempo.launcher.ImageJvmOptions \
    $limited "$JAVA_OPTS" "$JAVA_TOOL_OPTIONS $JDK_JAVA_OPTIONS $_JAVA_OPTIONS" "$@")
# The API then listens on all interfaces by default, since no client reaches the container's localhost.
export TEMPO_IN_IMAGE=true
# By default, glibc keeps freed memory in eight arenas for each processor of the host.
export MALLOC_ARENA_MAX="${MALLOC_ARENA_MAX:-4}"
IFS='
'
# shellcheck disable=SC2086 # one option a line
exec java $options -cp "$jar" io.tempo.app.Main "$@"
