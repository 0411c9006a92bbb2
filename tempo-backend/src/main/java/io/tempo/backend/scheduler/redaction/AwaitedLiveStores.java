package io.tempo.backend.scheduler.redaction;

import io.tempo.backend.redaction.RecentSpans;
import io.tempo.backend.redaction.RecentSpans.Holder;
import io.tempo.backend.scheduler.state.Clocks;
import io.tempo.core.files.FileFailure;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Tracks the live-stores in other processes that one redaction waits for. They are watched from its
 * start, so that one that drops out meanwhile is noticed. Not thread-safe.
 */
final class AwaitedLiveStores {

    /**
     * How often the reports are read. That takes several requests to Kafka, so it is not done in
     * every step.
     */
    private static final Duration INTERVAL = Duration.ofSeconds(5);

    private final RecentSpans.Holders source;
    private final Clocks clocks;
    private final Map<String, Long> silentSinceNanos = new HashMap<>();

    private List<Holder> holders = List.of();
    private long lookedNanos;

    /** Why the last look failed; null if it did not. */
    private String problem;

    AwaitedLiveStores(RecentSpans.Holders source, Clocks clocks) {
        this.source = source;
        this.clocks = clocks;
        this.lookedNanos = clocks.nanos() - INTERVAL.toNanos();
    }

    /** Reads the live-stores' reports, unless that was done in the last seconds. */
    void look() {
        if (!clocks.hasPassed(INTERVAL, lookedNanos)) {
            return;
        }
        lookedNanos = clocks.nanos();
        try {
            holders = source.find();
            problem = null;
        } catch (IOException e) {
            problem = "the reports of the live-stores cannot be read: " + FileFailure.describe(e);
            return;
        }
        List<String> silent =
                holders.stream().filter(one -> !one.isRunning()).map(Holder::name).toList();
        silentSinceNanos.keySet().retainAll(silent);
        silent.forEach(name -> silentSinceNanos.putIfAbsent(name, lookedNanos));
    }

    /**
     * The live-stores that have been silent for so long that the redaction may end without them.
     */
    List<String> lost() {
        return holders.stream().filter(this::isLost).map(Holder::name).toList();
    }

    private boolean isLost(Holder holder) {
        return !holder.isRunning()
                && lookedNanos - silentSinceNanos.get(holder.name())
                        >= OtherProcessReports.SILENCE.toNanos();
    }

    /** Names a live-store that has not confirmed, a silent one first. */
    Optional<String> obstacle(boolean exceptLost) {
        if (problem != null) {
            return Optional.of(problem);
        }
        return holders.stream()
                .filter(holder -> !(exceptLost && isLost(holder)))
                .min(Comparator.comparing(Holder::isRunning))
                .map(AwaitedLiveStores::describe);
    }

    private static String describe(Holder holder) {
        return "live-store %s has not deleted its copies: %s"
                .formatted(
                        holder.name(),
                        holder.isRunning()
                                ? "it keeps them for live_store.complete_block_timeout"
                                : "it has left its consumer group");
    }
}
