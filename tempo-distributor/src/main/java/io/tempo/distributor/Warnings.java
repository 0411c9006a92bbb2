package io.tempo.distributor;

import com.github.benmanes.caffeine.cache.Caffeine;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.Map;

/** Logs warnings that clients cause, at most one per subject and minute. Thread-safe. */
public final class Warnings {

    private static final Duration INTERVAL = Duration.ofMinutes(1);
    private static final int MAX_SUBJECTS = 10_000;

    private final Logger log;
    private final Map<Object, Boolean> recent =
            Caffeine.newBuilder()
                    .expireAfterWrite(INTERVAL)
                    .maximumSize(MAX_SUBJECTS)
                    .<Object, Boolean>build()
                    .asMap();

    /** Warnings in the log of a class. */
    public Warnings(Class<?> source) {
        log = LoggerFactory.getLogger(source);
    }

    /**
     * Logs a warning, unless one about an equal subject was logged within the last minute.
     *
     * @param format as SLF4J takes it
     */
    public void warn(Object subject, String format, Object... arguments) {
        if (recent.putIfAbsent(subject, true) == null) {
            log.warn(format + " (logged at most once a minute)", arguments);
        }
    }
}
