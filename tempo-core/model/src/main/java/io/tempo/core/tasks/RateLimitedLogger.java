package io.tempo.core.tasks;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Logs warnings that could recur with every request: in each minute one per subject, and of a
 * bounded number of subjects, since an overload affects all tenants at once. Thread-safe.
 */
public final class RateLimitedLogger {

    static final int MAX_SUBJECTS = 100;

    private static final long INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    private final Logger log;
    private final LongSupplier nanoTime;
    private final Set<Object> subjects = new HashSet<>();
    private long beganNanos;

    /** Warnings in the log of a class. */
    public RateLimitedLogger(Class<?> source) {
        this(LoggerFactory.getLogger(source), System::nanoTime);
    }

    RateLimitedLogger(Logger log, LongSupplier nanoTime) {
        this.log = log;
        this.nanoTime = nanoTime;
    }

    /**
     * Logs a warning, unless this minute has had one about an equal subject, or too many others.
     *
     * @param format a message format for SLF4J
     */
    public void warn(Object subject, String format, Object... arguments) {
        int number = admit(subject);
        if (number > MAX_SUBJECTS) {
            log.warn(
                    "more than {} different warnings in a minute; the others are not logged, see"
                            + " /status and /metrics",
                    MAX_SUBJECTS);
        } else if (number > 0) {
            log.warn(format + " (logged at most once a minute)", arguments);
        }
    }

    /** The subject's number in this minute, from 1; 0 if nothing is to be logged. */
    private synchronized int admit(Object subject) {
        long now = nanoTime.getAsLong();
        if (subjects.isEmpty() || now - beganNanos >= INTERVAL_NANOS) {
            subjects.clear();
            beganNanos = now;
        }
        return subjects.size() <= MAX_SUBJECTS && subjects.add(subject) ? subjects.size() : 0;
    }
}
