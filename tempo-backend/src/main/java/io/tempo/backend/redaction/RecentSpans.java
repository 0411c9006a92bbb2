package io.tempo.backend.redaction;

import io.tempo.core.model.TenantId;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Gives a redaction access to recently received spans, which exist outside the stored blocks.
 * Thread-safe.
 */
public interface RecentSpans {

    /**
     * The instance for deployments in which every acknowledged span is already in stored blocks.
     */
    RecentSpans NONE =
            new RecentSpans() {
                @Override
                public String mark(TenantId tenant) {
                    return "";
                }

                @Override
                public boolean areStored(TenantId tenant, String mark) {
                    return true;
                }

                @Override
                public boolean isMonolithic() {
                    return false;
                }
            };

    /**
     * Whether live-stores, queriers and the scheduler share a process, with or without replicas.
     * Otherwise a redaction cannot ask queriers which blocks they read, and waits for their polls.
     */
    default boolean isMonolithic() {
        return true;
    }

    /** Whether a replica can join at any time, and flush spans that no report has covered. */
    default boolean hasReplicas() {
        return instances().isPresent();
    }

    /**
     * Marks the spans that a tenant has sent so far, and starts to flush them if it can.
     *
     * @return the mark for {@link #areStored}
     * @throws IOException if the position cannot be determined now
     */
    String mark(TenantId tenant) throws IOException;

    /**
     * Whether all spans before a mark are in stored blocks.
     *
     * @throws IOException if that cannot be determined now
     */
    boolean areStored(TenantId tenant, String mark) throws IOException;

    /** Requests whose retries this process recognizes, and does not store. */
    interface Requests {
        /**
         * Forgets them, also for later processes. It is called once their spans are deleted.
         *
         * @throws IOException if a record of them cannot be deleted; the call can be repeated
         */
        void forget() throws IOException;
    }

    /**
     * Returns the requests that a tenant has sent so far. Those in Kafka cannot be forgotten.
     *
     * @throws IOException if they cannot be determined now
     */
    default Requests requests(TenantId tenant) throws IOException {
        return () -> {};
    }

    /** This process's local copies of spans that are also in stored blocks. Not thread-safe. */
    interface Copies {
        /**
         * Deletes them. It is called once all processes know these blocks, and again until nothing
         * is left.
         *
         * @return a description of the files that are left; empty if there are none
         * @throws IOException if a file cannot be deleted
         */
        Optional<String> purge() throws IOException;
    }

    /**
     * The copies that this process has of a tenant's spans now, when {@link #areStored} has just
     * become true. Later spans may stay.
     *
     * @throws IOException if they cannot be determined now
     */
    default Copies copies(TenantId tenant) throws IOException {
        return Optional::empty;
    }

    /**
     * A live-store in another process that has not confirmed the deletion of its copies.
     *
     * @param isRunning false if it is stopped, paused or cut off
     */
    record Holder(String name, boolean isRunning) {}

    /** Watches the live-stores in other processes for one redaction. Not thread-safe. */
    interface Holders {
        /**
         * Returns the live-stores that may still hold spans from before the mark, including those
         * that only an earlier call saw.
         *
         * @throws IOException if that cannot be determined now
         */
        List<Holder> find() throws IOException;
    }

    /** Begins to watch who has copies of the spans before a {@link #mark}. */
    default Holders holders(String mark) {
        return List::of;
    }

    /**
     * Whether live-stores run in other processes, and none of them can be seen.
     *
     * @throws IOException if that cannot be determined now
     */
    default boolean lacksLiveStores() throws IOException {
        return false;
    }

    /** The instances that each have recent spans; empty without {@code peers.enabled}. */
    default Optional<ReplicaSnapshot> instances() {
        return Optional.empty();
    }

    /**
     * Whether the spans that any replica received longer ago than this are known to be in stored
     * blocks. True without replicas.
     */
    default boolean areAllStored(Duration age) {
        return true;
    }

    /** Whether the takeover of an instance may yet publish blocks that have no meta now. */
    default boolean awaitsTakeover() {
        return false;
    }
}
