package io.tempo.core.peers;

import java.io.IOException;
import java.util.UUID;

/** The spans that this instance holds, as its life cycle needs them. Thread-safe. */
public interface PeerStore {

    /**
     * Starts an incarnation: the first one, or the next after this instance was {@linkplain
     * #isFenced fenced}. The spans of a fenced incarnation are dropped; its log has them.
     */
    void begin(UUID incarnation) throws IOException;

    /** Whether this incarnation is known to be taken over, so that it can store nothing more. */
    boolean isFenced();

    /** Asks the object store whether this incarnation was taken over; see {@link #isFenced}. */
    void checkFence() throws IOException;

    /** Deletes the part of the log in the bucket whose spans are in stored blocks. */
    void trimLog() throws IOException;

    /**
     * Fences another incarnation and turns its log in the bucket into stored blocks. Several
     * instances may do this at once, and repeat it after a failure.
     */
    void takeOver(UUID incarnation) throws IOException;

    /**
     * Stops taking spans and stores all in blocks. Queries are still answered afterwards.
     *
     * @return false if spans remain that are only in the log
     */
    boolean drain() throws IOException;
}
