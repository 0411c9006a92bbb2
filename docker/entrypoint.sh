#!/bin/sh
# Replaces itself with the JVM, so that signals reach it.
jar=/usr/share/tempo/tempo.jar
main=io.tempo.app.Main
# Commands run beside a server, in the memory that it leaves: their heap is small, and JAVA_OPTS
# are not for them.
command=
cache=tempo
previous=
case "$1" in query|blocks|export|redact|loadgen) command=$1 ;; esac
for argument; do
    # Components load other classes than a process that is all of them.
    case "$previous" in -target|--target) argument=-target=$argument ;; esac
    previous=$argument
    case "$argument" in
        -target=all|--target=all) ;;
        -target=*|--target=*) cache=component ;;
    esac
    case "${argument%=true}" in
        -health|--health|-help|--help|-version|--version|-config.verify|--config.verify) command=question ;;
    esac
done
# MiB of the young generation: 40 for each processor, at least 80, and at most an eighth of the
# memory. Limits are in the files of cgroup version 2 or 1.
young_megabytes() {
    young=$((40 * $(nproc || echo 1)))
    [ "$young" -ge 80 ] || young=80
    read -r _ kilobytes _ < /proc/meminfo
    groups=/sys/fs/cgroup
    own_group=$groups$(sed -n 's/^0:://p' /proc/self/cgroup)
    for bytes in ${kilobytes:+$((kilobytes * 1024))} \
        $(cat "$own_group/memory.max" $groups/memory.max $groups/memory/memory.limit_in_bytes); do
        [ "$bytes" = max ] || [ $((bytes >> 23)) -ge "$young" ] || young=$((bytes >> 23))
    done
    echo "$young"
} 2> /dev/null
# The JVM reads these itself, but what its command line says would win over them.
chosen="$JAVA_TOOL_OPTIONS $JDK_JAVA_OPTIONS $_JAVA_OPTIONS"
case "$command" in
    '')
        chosen="$chosen $JAVA_OPTS"
        own=-XX:+ExitOnOutOfMemoryError collector=-XX:+UseParallelGC
        case "$chosen" in *RAMPercentage*|*-Xmx*|*MaxHeapSize*) ;; *) own="$own -XX:MaxRAMPercentage=60" ;; esac
        case "$chosen" in *-XX:-ExitOnOutOfMemoryError*) own=${own#-XX:+ExitOnOutOfMemoryError} ;; esac
        # As io.tempo.launcher.JvmOptions has it, which says why; without its FreqInlineSize, which
        # slows some queries of a server that runs for long.
        case "$chosen" in
            *-XX:Tier*|*-XX:[-+]Tiered*|*-XX:CompileThreshold*|*-XX:InlineSmallCode*) ;;
            *) own="$own -XX:Tier4InvocationThreshold=15000 -XX:Tier4MinInvocationThreshold=2000"
               own="$own -XX:Tier4CompileThreshold=40000 -XX:Tier4BackEdgeThreshold=120000"
               own="$own -XX:InlineSmallCode=1000" ;;
        esac
        # Likewise, so that one process for everything uses only as much of its heap as it needs.
        case "$cache $chosen" in
            component*|*-Xm[nsx]*|*-XX:*RAM*|*HeapSize*|*-XX:+Use*GC*|*-XX:*New*|*Survivor*|*Tenur*|*AdaptiveSize*) ;;
            *) own="$own -Xmn$(young_megabytes)m -XX:-UseAdaptiveSizePolicy -XX:SurvivorRatio=6"
               own="$own -XX:MaxTenuringThreshold=1 -Dtempo.heap.soft=true" ;;
        esac
        own="$own $JAVA_OPTS"
        ;;
    # What a server leaves is less than half; a row group has to fit in.
    blocks|export) own='-Xms8m -XX:MaxRAMPercentage=25' collector=-XX:+UseSerialGC ;;
    loadgen) own='-Xms8m -Xmx256m' collector=-XX:+UseSerialGC ;;
    # Over within a second: not worth the optimizing compiler.
    *) own='-Xms8m -Xmx64m -XX:TieredStopAtLevel=1' collector=-XX:+UseSerialGC ;;
esac
# Of two values the last one counts, but two collectors are an error, as are two caches.
case "$chosen" in *-XX:+Use*GC*) collector= ;; esac
cache=-XX:AOTCache=/usr/share/tempo/$cache.aot
case "$chosen" in *-XX:AOT*|*-XX:SharedArchiveFile*|*-Xshare:*) cache= ;; esac
set -- $collector $own -cp "$jar" "$main" "$@"
# Native libraries are unpacked into the temporary folder; a read-only container has none. Servers
# that were killed have left theirs behind.
libraries=/tmp/tempo-libraries
[ -w /tmp ] || libraries=/var/tempo/.libraries
[ -n "$command" ] || rm -rf "$libraries" 2> /dev/null
if mkdir -p "$libraries" 2> /dev/null; then
    set -- "-Djava.io.tmpdir=$libraries" "$@"
fi
exec java $cache -Xlog:cds=off,aot=off,class+path=off \
    --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow "$@"
