package io.tempo.core.storage.bucket;

import io.micrometer.core.instrument.Counter;
import io.tempo.core.storage.ForbiddenObjectException;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.PreconditionFailedException;
import io.tempo.core.storage.UnsupportedConditionException;
import io.tempo.core.storage.bucket.BucketException.Kind;

import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Sends requests to a bucket: adds the prefix to keys, retries transient failures with jittered
 * back-off, and turns the others into the exceptions of an object store. Thread-safe.
 */
final class BucketClient implements AutoCloseable {

    private enum Mode {
        WRITE,
        READ,
        HEDGED_READ
    }

    /** A request that returns a result; {@code name} is the key with its prefix. */
    @FunctionalInterface
    interface Request<T> {
        T send(Bucket bucket, String name) throws BucketException;
    }

    /** A request without a result. */
    @FunctionalInterface
    interface Write {
        void send(Bucket bucket, String name) throws BucketException;
    }

    /** Thrown if a multipart upload was already completed or aborted. */
    static final class UploadGoneException extends IOException {

        private static final long serialVersionUID = 1L;

        UploadGoneException(String message, Throwable cause) {
            super(message, cause);
        }
    }

    /**
     * The attempts of a throttled request. Throttling is not a server failure, so it is retried
     * even if retries are turned off.
     */
    private static final int THROTTLED_ATTEMPTS = 5;

    private final Bucket bucket;
    private final BucketSettings settings;
    private final BucketOutageDetector outage;
    private final BucketProbe probe;
    private final ReadWatchdog reads;
    private final Counter failures;

    /**
     * Sends no request yet.
     *
     * @param bucket closed with this
     * @param stall {@link Bucket#STALL}, except in tests
     */
    BucketClient(Bucket bucket, BucketSettings settings, RequestMetrics metrics, Duration stall) {
        this.bucket = bucket;
        this.settings = settings;
        this.outage =
                new BucketOutageDetector(
                        bucket.url() + " at " + bucket.endpoint(), stall, System.nanoTime());
        this.probe = new BucketProbe(bucket, settings.prefix(), outage, stall);
        this.reads = new ReadWatchdog(outage, probe, stall, settings, metrics.hedged());
        this.failures = metrics.failures();
    }

    /** The name of a key in the bucket. */
    String name(String key) {
        return settings.prefix() + key;
    }

    /** The key of a name in the bucket. */
    String key(String name) {
        return name.substring(settings.prefix().length());
    }

    /** Makes later requests use new connections, unless that was done within the last stall. */
    void reconnect() {
        probe.sendIfDue();
    }

    /** Sends a request that changes nothing, and so may run twice at a time. */
    <T> T read(String verb, String key, Request<T> request) throws IOException {
        return read(verb, key, request, Mode.HEDGED_READ);
    }

    /**
     * Sends a listing request like {@link #read}, but without hedging, since listings are always
     * slow.
     */
    <T> T list(String prefix, Request<T> request) throws IOException {
        return read("list", prefix, request, Mode.READ);
    }

    private <T> T read(String verb, String key, Request<T> request, Mode mode) throws IOException {
        Optional<BucketException> refusal = outage.refusal();
        if (refusal.isPresent()) {
            failures.increment();
            probe.repeatWhileSilent();
            throw failure(verb, key, refusal.get(), 0);
        }
        return send(verb, key, outage.isOn() ? Duration.ZERO : Bucket.READ_LIMIT, request, mode);
    }

    void write(String verb, String key, Write write) throws IOException {
        write(verb, key, Bucket.WRITE_LIMIT, write);
    }

    void write(String verb, String key, Duration limit, Write write) throws IOException {
        send(
                verb,
                key,
                limit,
                (to, name) -> {
                    write.send(to, name);
                    return null;
                });
    }

    void put(String key, RequestPayload content) throws IOException {
        write("write", key, (to, name) -> to.put(name, content));
    }

    /**
     * Writes an object like {@link #put}, and {@linkplain #checkSize checks its size} if the write
     * was retried.
     */
    void putChecked(String key, RequestPayload content) throws IOException {
        AtomicInteger attempts = new AtomicInteger();
        write(
                "write",
                key,
                (to, name) -> {
                    attempts.incrementAndGet();
                    to.put(name, content);
                });
        if (attempts.get() > 1) {
            checkSize(key, content.length());
        }
    }

    /**
     * Fails unless an object has the size that was uploaded. Some servers acknowledge a retried or
     * multipart upload of which they have stored only a part.
     */
    void checkSize(String key, long uploaded) throws IOException {
        String found;
        try {
            long stored = head(key).size();
            if (stored == uploaded) {
                return;
            }
            found = "the object has %,d".formatted(stored);
        } catch (NoSuchObjectException e) {
            found = "the object does not exist";
        }
        failures.increment();
        throw new IOException(
                "%s: the server acknowledged %,d bytes, but %s"
                        .formatted(cannot("write", key), uploaded, found));
    }

    Bucket.Head head(String key) throws IOException {
        return read("look up", key, Bucket::head);
    }

    /**
     * The version of an object if the write with this mark made it, otherwise null. If the response
     * to a write is lost, its retry can be refused; only the mark shows that it succeeded.
     */
    String versionIfMarked(String key, String mark) throws IOException {
        try {
            Bucket.Head head = head(key);
            return mark.equals(head.mark()) ? head.version() : null;
        } catch (NoSuchObjectException e) {
            return null;
        }
    }

    /**
     * Sends a request until it succeeds or fails permanently.
     *
     * @param verb the operation's name in messages: "read", "write"
     * @param limit after which no further attempt begins
     */
    <T> T send(String verb, String key, Duration limit, Request<T> request) throws IOException {
        return send(verb, key, limit, request, Mode.WRITE);
    }

    private <T> T send(String verb, String key, Duration limit, Request<T> request, Mode mode)
            throws IOException {
        long began = System.nanoTime();
        for (int attempt = 1; ; attempt++) {
            long sent = System.nanoTime();
            try {
                if (mode != Mode.WRITE) {
                    T answer =
                            reads.send(
                                    began,
                                    mode == Mode.HEDGED_READ,
                                    () -> request.send(bucket, name(key)));
                    outage.answered(sent, System.nanoTime());
                    return answer;
                }
                T answer = request.send(bucket, name(key));
                outage.answered(System.nanoTime());
                return answer;
            } catch (BucketException e) {
                if (Thread.currentThread().isInterrupted()) {
                    throw interrupted(verb, key, e);
                }
                long longest = settings.backoff().after(attempt).toNanos();
                long pause = ThreadLocalRandom.current().nextLong(longest / 2, longest);
                int attempts = settings.attempts();
                if (e.kind() == Kind.THROTTLED) {
                    // The first pause must be as long as the limit's period.
                    pause += longest / 2;
                    attempts = Math.max(attempts, THROTTLED_ATTEMPTS);
                }
                boolean isRefused =
                        mode != Mode.WRITE && e.kind().isRetried() && outage.refusal().isPresent();
                if (!e.kind().isRetried()
                        || isRefused
                        || attempt >= attempts
                        || System.nanoTime() - began + pause >= limit.toNanos()) {
                    if (e.kind() == Kind.TRANSIENT) {
                        failures.increment();
                        outage.gaveUp(e, began, sent, System.nanoTime());
                        probe.repeatWhileSilent();
                    } else {
                        outage.answered(System.nanoTime());
                    }
                    throw failure(verb, key, e, attempt);
                }
                try {
                    Thread.sleep(Duration.ofNanos(pause));
                } catch (InterruptedException stopped) {
                    Thread.currentThread().interrupt();
                    throw interrupted(verb, key, stopped);
                }
            }
        }
    }

    private IOException failure(String verb, String key, BucketException e, int attempts) {
        String message =
                cannot(verb, key)
                        + ": "
                        + e.getMessage()
                        + (attempts > 1 ? ", after " + attempts + " attempts" : "");
        return switch (e.kind()) {
            case MISSING -> new NoSuchObjectException(key, e.getCause());
            case FORBIDDEN -> new ForbiddenObjectException(message, e.getCause());
            case CONDITION_FAILED -> new PreconditionFailedException(key);
            case CONDITION_UNSUPPORTED -> new UnsupportedConditionException(message, e.getCause());
            case BEYOND_END -> new EOFException(message);
            case UPLOAD_GONE -> new UploadGoneException(message, e.getCause());
            case TRANSIENT, THROTTLED, OTHER -> new IOException(message, e.getCause());
        };
    }

    private IOException interrupted(String verb, String key, Exception cause) {
        IOException e = new InterruptedIOException("interrupted: " + cannot(verb, key));
        e.initCause(cause);
        return e;
    }

    /** The beginning of an error message, which names the object and the server. */
    String cannot(String verb, String key) {
        return "cannot %s %s%s at %s".formatted(verb, bucket.url(), name(key), bucket.endpoint());
    }

    @Override
    public void close() {
        probe.close();
        bucket.close();
    }
}
