package io.tempo.backend.scheduler.redaction;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Suppliers;

import io.tempo.backend.redaction.Redaction;
import io.tempo.backend.redaction.RedactionManager;
import io.tempo.backend.scheduler.redaction.LocalRedactions.Report;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerStateStore;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Tracks the other {@code -target=all} processes on the store, from the {@linkplain LocalRedactions
 * reports} that the lease holder reads. Not thread-safe.
 */
public final class OtherProcessReports {

    private static final Logger LOG = LoggerFactory.getLogger(OtherProcessReports.class);

    /**
     * How long a process may be silent: long enough for a crashed one to restart and replay its
     * write-ahead log.
     */
    static final Duration SILENCE = Duration.ofMinutes(5);

    private final SchedulerStateStore stateStore;
    private final SchedulerContext context;

    /** The entries of processes that a redaction waits for, and since when they are unchanged. */
    private final Map<String, Seen> awaited = new HashMap<>();

    /** Members that were removed for their silence; the member list still has them. */
    private final Set<String> givenUp = new HashSet<>();

    private record Seen(JsonNode entry, long sinceNanos) {}

    public OtherProcessReports(SchedulerStateStore stateStore, SchedulerContext context) {
        this.stateStore = stateStore;
        this.context = context;
    }

    /** Forgets earlier waits; call it while no redaction is open. */
    void idle() {
        awaited.clear();
        givenUp.clear();
    }

    /**
     * Describes a process that has not reached a step of a redaction; empty if all have. A process
     * that stays silent is removed, with a warning in every open redaction.
     *
     * @param step completes "process X has not …"
     */
    Optional<String> await(Redaction redaction, Predicate<Report> reached, String step)
            throws IOException {
        Optional<String> obstacle = Optional.empty();
        JsonNode processes = stateStore.document().path(LocalRedactions.KEY);
        ProcessNames names = ProcessNames.of(context);
        Set<String> all = new LinkedHashSet<>(names.members());
        all.removeAll(givenUp);
        processes.fieldNames().forEachRemaining(all::add);
        // At most once, since it pings all replicas.
        Supplier<Boolean> lacksReplica = Suppliers.memoize(context.recent()::awaitsTakeover);
        for (String name : all) {
            JsonNode entry = processes.path(name);
            Report report = Report.read(entry.path(redaction.id().toString()));
            ProcessNames.Standing standing = names.standing(name);
            if (standing == ProcessNames.Standing.COVERED || reached.test(report)) {
                continue;
            }
            if (standing == ProcessNames.Standing.LOST
                    || isSilent(name, entry, lacksReplica.get())) {
                remove(name);
            } else {
                String detail = report.obstacle() == null ? "" : ": " + report.obstacle();
                obstacle = Optional.of("process " + name + " has not " + step + detail);
            }
        }
        return obstacle;
    }

    private boolean isSilent(String name, JsonNode entry, boolean lacksReplica) {
        Seen seen = awaited.get(name);
        // A missing replica returns or is removed. Without its spans, a query would miss traces.
        if (seen == null || !seen.entry().equals(entry) || lacksReplica) {
            awaited.put(name, new Seen(entry, context.clocks().nanos()));
            return false;
        }
        return context.clocks().hasPassed(SILENCE, seen.sinceNanos());
    }

    private void remove(String name) throws IOException {
        String warning =
                "process %s did not answer, so its disk was not covered; if it starts again with that disk, repeat the redaction"
                        .formatted(name);
        stateStore.changeDocument(document -> {
            document.withObjectProperty(LocalRedactions.KEY).remove(name);
            RedactionManager.write(
                    RedactionManager.read(document).stream()
                            .map(r -> r.done() == null ? r.withWarning(warning) : r)
                            .toList(),
                    document);
        });
        awaited.remove(name);
        givenUp.add(name);
        LOG.warn("redaction: {}", warning);
    }
}
