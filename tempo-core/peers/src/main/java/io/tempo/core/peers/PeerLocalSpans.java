package io.tempo.core.peers;

import io.tempo.core.ingest.RecentRequests;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The interface through which a replica's life cycle controls the spans that it holds. Thread-safe.
 */
public interface PeerLocalSpans {

    /**
     * Starts an incarnation: the first one, or the next after this instance was {@linkplain
     * #isFenced fenced}. The spans of a fenced incarnation are dropped; its log has them.
     *
     * @param requests learns which requests a log on the local disk has kept
     */
    void begin(UUID incarnation, RecentRequests requests) throws IOException;

    /**
     * Restores the recent requests of former members, as far as their spans are stored.
     *
     * @param members the incarnations that are running, or may still have to be taken over
     */
    void restoreRequests(Set<UUID> members, RecentRequests requests) throws IOException;

    /** Returns an upper bound on the age of the spans that are not in a stored block yet. */
    Duration unstoredAge();

    /** Whether this incarnation is known to be taken over, so that it can store nothing more. */
    boolean isFenced();

    /** Asks the object store whether this incarnation was taken over; see {@link #isFenced}. */
    void checkFence() throws IOException;

    /** Why the log in the bucket cannot be written now; empty if it can, or if there is none. */
    Optional<String> logProblem();

    /**
     * Waits until the log has room. Call it before storing spans.
     *
     * @throws IOException at once if the log is stalled
     */
    void awaitLogRoom() throws IOException;

    /** Waits until all spans that were stored so far are durable. */
    void syncLog() throws IOException;

    /**
     * Proves by a write that the log works.
     *
     * @throws IOException if it does not, or was stalled a short while ago
     */
    void proveLog() throws IOException;

    /**
     * Deletes the part of the log in the bucket whose spans are in stored blocks, and expired lists
     * of requests.
     */
    void trimLog() throws IOException;

    /**
     * Fences another incarnation and turns its log in the bucket into stored blocks. Several
     * instances may do this at once, and repeat it after a failure.
     */
    void takeOver(UUID incarnation) throws IOException;

    /** Drops what failed takeovers have kept for a retry, except for these incarnations. */
    void retainTakeovers(Set<UUID> members);

    /** Deletes the logs that were taken over, and other objects of former members. */
    void deleteLeftovers(Set<UUID> members) throws IOException;

    /**
     * Stops taking spans and stores all in blocks, which a complete {@link BlockHandover} then
     * names. Queries are still answered afterwards.
     *
     * @return false if spans remain that are only in the log
     */
    boolean drain() throws IOException;

    /**
     * Deletes the copies of stored blocks after a successful {@link #drain}, when no member queries
     * them any more. No later redaction would reach this disk.
     */
    void deleteLocalBlocks() throws IOException;
}
