package io.tempo.core.peers.remote;

import io.tempo.core.peers.PushOutcome;
import io.tempo.core.peerspb.PushRequest;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Gathers the parts of requests for one member, so that many small requests share a call. A part is
 * sent at once unless a call has just begun. Thread-safe.
 */
final class PushBatcher {
    /** A batch of this size counts as full, since a call's overhead is then small. */
    private static final int FULL_BYTES = 1 << 20;

    private final long spacingNanos;
    private final Consumer<List<Part>> sender;

    // Guarded by this.
    private List<Part> waiting = new ArrayList<>();
    private long waitingBytes;
    private long sentNanos;

    record Part(PushRequest request, CompletableFuture<PushOutcome> outcome) {}

    /**
     * An empty queue.
     *
     * @param spacing between the starts of two calls that are not full; zero gives each part a call
     * @param sender starts a call, and completes the outcomes of its parts
     */
    PushBatcher(Duration spacing, Consumer<List<Part>> sender) {
        this.spacingNanos = spacing.toNanos();
        this.sender = sender;
        this.sentNanos = System.nanoTime() - spacingNanos;
    }

    CompletableFuture<PushOutcome> add(PushRequest request) {
        Part part = new Part(request, new CompletableFuture<>());
        if (spacingNanos == 0) {
            // A call ends with its slowest part, and each tenant's local log has its own fsync.
            send(List.of(part));
            return part.outcome;
        }
        boolean due;
        synchronized (this) {
            waiting.add(part);
            waitingBytes += request.getSpans().size();
            long wait = sentNanos + spacingNanos - System.nanoTime();
            due = wait <= 0 || waitingBytes >= FULL_BYTES;
            if (!due && waiting.size() == 1) {
                CompletableFuture.delayedExecutor(wait, TimeUnit.NANOSECONDS).execute(this::send);
            }
        }
        if (due) {
            send();
        }
        return part.outcome;
    }

    private void send() {
        List<Part> parts;
        synchronized (this) {
            if (waiting.isEmpty()) {
                return;
            }
            parts = waiting;
            waiting = new ArrayList<>();
            waitingBytes = 0;
            sentNanos = System.nanoTime();
        }
        send(parts);
    }

    private void send(List<Part> parts) {
        try {
            sender.accept(parts);
        } catch (RuntimeException | Error e) {
            parts.forEach(part -> part.outcome.completeExceptionally(e));
        }
    }
}
