package io.tempo.backend.scheduler.redaction;

import io.tempo.backend.redaction.ReplicaSnapshot;
import io.tempo.backend.redaction.ReplicaSnapshot.Instance;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.core.storage.ObjectStore;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A snapshot of the names under which processes report to redactions. A single process is named by
 * its host and path. A replica is named by its incarnation, so that the member list shows which
 * entries are missing and which are obsolete.
 *
 * @param disk this process's host and path
 */
record ProcessNames(String disk, Optional<ReplicaSnapshot> instances) {
    private static final Pattern INSTANCE =
            Pattern.compile(
                    "(\\S+) \\(incarnation " + ObjectStore.UUID_REGEX + ", log: (local|bucket)\\)");

    /** Whether the process of an entry still has to report. */
    enum Standing {
        /** The process is a member, or nothing is known about it. */
        AWAITED,
        /** The process is this one, or another instance has taken over its spans. */
        COVERED,
        /** The process was removed from the members while it had spans on its disk. */
        LOST
    }

    static ProcessNames of(SchedulerContext context) {
        return new ProcessNames(context.process(), context.recent().instances());
    }

    private static String name(Instance instance) {
        return "%s (incarnation %s, log: %s)"
                .formatted(
                        instance.name(),
                        instance.incarnation(),
                        instance.hasLocalLog() ? "local" : "bucket");
    }

    /** The name of this process; empty while an instance has not joined. */
    Optional<String> own() {
        return instances.isEmpty()
                ? Optional.of(disk)
                : instances.get().self().map(ProcessNames::name);
    }

    /** The names of the other members, whether or not they have an entry. */
    List<String> members() {
        return instances.stream()
                .flatMap(all -> all.others().stream())
                .map(ProcessNames::name)
                .toList();
    }

    Standing standing(String name) {
        if (name.equals(disk) || own().equals(Optional.of(name))) {
            return Standing.COVERED;
        }
        Matcher instance = INSTANCE.matcher(name);
        if (!instances.map(ReplicaSnapshot::isComplete).orElse(false)
                || !instance.matches()
                || members().contains(name)) {
            return Standing.AWAITED;
        }
        boolean diskIsInUse =
                Stream.concat(instances.get().self().stream(), instances.get().others().stream())
                        .anyMatch(member -> member.name().equals(instance.group(1)));
        return (diskIsInUse || instance.group(2).equals("bucket"))
                ? Standing.COVERED
                : Standing.LOST;
    }
}
