package io.tempo.distributor;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.grpc.Status;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.DistributorConfig;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.ingest.SpanSink;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.AttributeTruncation;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.otlp.SpanRejection;
import io.tempo.core.otlp.SpanTimeCheck;
import io.tempo.core.server.RequestException;
import io.tempo.core.tasks.OutcomeCounter;
import io.tempo.core.tasks.RateLimitedLogger;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Validates an export request, applies the tenant's rate limit, truncates long attributes, and
 * passes the spans to the sink. Invalid spans are discarded and counted; the others are stored.
 * Thread-safe.
 */
public final class Distributor {

    private static final String RATE_LIMITED = "rate_limited";
    private static final Receipt NO_SPANS = new Receipt(0, "the request contains no spans");

    private final SpanSink sink;
    private final Function<TenantId, IngestionLimits> limits;
    private final LongSupplier nanoClock;
    private final Duration retryAfter;
    private final DistributorMetrics metrics;
    private final OutcomeCounter pushes;
    private final SpanDebugging debugging;
    private final ServiceSpanCounts services = new ServiceSpanCounts();
    private final boolean takesLogs;
    private final LogRecordCounts logRecords;
    private final CorsRefusalLog refusedOrigins = new CorsRefusalLog();
    private final RateLimitedLogger warnings = new RateLimitedLogger(Distributor.class);
    private final Map<TenantId, RateLimiter> limiters = BoundedTenantMaps.newMap();
    private final Map<TenantId, RateLimiter> logLimiters = BoundedTenantMaps.newMap();

    /**
     * A distributor.
     *
     * @param limits the current limits of a tenant
     */
    public Distributor(
            SpanSink sink,
            Function<TenantId, IngestionLimits> limits,
            DistributorConfig config,
            MeterRegistry registry) {
        this(sink, limits, config, registry, System::nanoTime);
    }

    /** A distributor whose rate limits follow {@code nanoClock}. */
    Distributor(
            SpanSink sink,
            Function<TenantId, IngestionLimits> limits,
            DistributorConfig config,
            MeterRegistry registry,
            LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.sink = sink;
        this.limits = limits;
        this.retryAfter = config.retryAfterOnResourceExhausted();
        this.metrics = new DistributorMetrics(registry);
        this.pushes = OutcomeCounter.ofPushes(registry);
        this.debugging = new SpanDebugging(config, registry);
        this.takesLogs = config.exceptionsFromLogs();
        this.logRecords = new LogRecordCounts(registry);
    }

    /** What this process has received, truncated and refused, by service; see {@code docs/api}. */
    public JsonNode status() {
        ObjectNode status = services.toJson();
        status.set("logRecords", logRecords.toJson());
        return status.set("refusedOrigins", refusedOrigins.toJson());
    }

    /** The spans and bytes that each service has sent so far. */
    public ReceivedSpanTotals serviceTotals() {
        return services.totals();
    }

    boolean takesLogs() {
        return takesLogs;
    }

    LogRecordCounts logRecords() {
        return logRecords;
    }

    CorsRefusalLog refusedOrigins() {
        return refusedOrigins;
    }

    DistributorMetrics metrics() {
        return metrics;
    }

    OutcomeCounter pushes() {
        return pushes;
    }
    /** The counters of a receiver, to pass to {@link #ingest}. */
    Transport transport(String receiver, String transport) {
        return metrics.transport(receiver, transport);
    }

    /**
     * Stores the spans of an encoded ExportTraceServiceRequest, the first {@code length} bytes of
     * {@code body}; blocks until they are stored.
     *
     * @throws RequestException INVALID_ARGUMENT if the request is malformed or none of its spans is
     *     valid; RESOURCE_EXHAUSTED if the tenant is over its rate; {@link
     *     RequestException#neverFits} if the tenant's rate limit can never let it pass; UNAVAILABLE
     *     if nothing can be stored now
     */
    Receipt ingest(TenantId tenant, WireFormat.OtlpRequest request, Transport transport)
            throws RequestException {
        Push push = receive(tenant, request, transport);
        try {
            return push.attempt();
        } catch (RequestException e) {
            throw push.refuse(e);
        }
    }

    /**
     * Stores the spans that {@link OtlpLogsFormat} has made of log records. They count as records,
     * not as received spans. They have a rate limit of their own, in which dropped records do not count.
     *
     * @throws RequestException as {@link #ingest}
     */
    Receipt ingestLogs(TenantId tenant, WireFormat.OtlpRequest request) throws RequestException {
        request.droppedRecords().forEach((why, records) -> logRecords.dropped(tenant, why, records));
        request.loggingServices().forEach(service -> services.sentLogs(tenant, service));
        if (request.length() == 0) {
            return Receipt.ALL;
        }
        SpanBatch batch;
        try {
            batch = OtlpScanner.scan(request.bytes(), 0, request.length());
        } catch (OtlpException e) {
            throw new IllegalStateException("the spans of checked log records are malformed", e);
        }
        int records = batch.spanCount();
        Attempts attempts = new Attempts(tenant, batch, request.length(), services.ofLogs(tenant, batch), "log record");
        try {
            acquireRate(tenant, logLimiters, limits.apply(tenant).ofLogRecords(), request.length());
            Receipt receipt = attempts.store();
            logRecords.kept(tenant, records - receipt.rejectedSpans());
            if (receipt.rejectedSpans() > 0) {
                logRecords.refused(tenant, receipt.rejectedSpans(), receipt.message());
            }
            return receipt;
        } catch (RequestException e) {
            logRecords.refused(tenant, records, e.getMessage());
            attempts.discard(e);
            warnings.warn(
                    List.of(tenant, e.code(), "logs"),
                    "refused a request of tenant {} with {} logged exceptions: {}",
                    tenant,
                    records,
                    e.getMessage());
            throw e;
        }
    }

    /** The bytes that a tenant's rate limit lets pass at this moment; negative after a large request. */
    long allowance(TenantId tenant) {
        IngestionLimits limit = limits.apply(tenant);
        return limiter(limiters, tenant, limit).available(limit.ownRateBytes(), limit.burstBytes());
    }

    private RateLimiter limiter(Map<TenantId, RateLimiter> buckets, TenantId tenant, IngestionLimits limit) {
        return buckets.computeIfAbsent(
                tenant, t -> new RateLimiter(nanoClock, limit.burstBytes()));
    }

    /**
     * Validates a request and counts it as received, for receivers that can retry it themselves.
     *
     * @throws RequestException INVALID_ARGUMENT if it is malformed
     */
    Push receive(TenantId tenant, WireFormat.OtlpRequest request, Transport transport)
            throws RequestException {
        long began = System.nanoTime();
        int length = request.length();
        metrics.ingress(tenant, length);
        SpanBatch batch;
        try {
            batch = OtlpScanner.scan(request.bytes(), 0, length);
        } catch (OtlpException e) {
            transport.refusedMessages().increment();
            throw new RequestException(
                    Status.Code.INVALID_ARGUMENT,
                    "the request is not a valid OTLP message: " + e.getMessage());
        }
        request.discarded().forEach(batch::addRejection);
        Duration grace = limits.apply(tenant).creationGracePeriod();
        if (grace.isPositive()) {
            batch = SpanTimeCheck.apply(batch, Instant.now().plus(grace));
        }
        return new Push(new Attempts(tenant, batch, length, services.received(tenant, batch), "span"), transport, began);
    }

    /** A request that can be attempted until it is stored or refused. Not thread-safe. */
    final class Push {
        private final Attempts attempts;
        private final Transport transport;
        private final long beganNanos;

        private Push(Attempts attempts, Transport transport, long beganNanos) {
            this.attempts = attempts;
            this.transport = transport;
            this.beganNanos = beganNanos;
        }

        /**
         * Tries to store the spans. A failed attempt counts in no metric.
         *
         * @throws RequestException as {@link #ingest}
         */
        Receipt attempt() throws RequestException {
            int spans = attempts.spans;
            if (spans == 0) {
                return attempts.bytes == 0 ? Receipt.ALL : NO_SPANS;
            }
            if (attempts.limitRate()) {
                metrics.received(attempts.tenant, attempts.bytes, spans, attempts.batch.traceCount());
            }
            Receipt receipt = attempts.store();
            pushes.succeeded();
            transport.accepted().increment(spans - receipt.rejectedSpans());
            transport.refused().increment(receipt.rejectedSpans());
            metrics.pushed(attempts.tenant, System.nanoTime() - beganNanos);
            return receipt;
        }

        /** Counts and logs the failure of the last attempt as a refusal, and returns it. */
        RequestException refuse(RequestException failure) {
            transport.refused().increment(attempts.spans);
            metrics.pushed(attempts.tenant, System.nanoTime() - beganNanos);
            attempts.counts.refusedAll(failure.getMessage(), attempts.reason(failure));
            attempts.discard(failure);
            warnings.warn(
                    List.of(attempts.tenant, failure.code()),
                    "refused a request of tenant {} with {} spans: {}",
                    attempts.tenant,
                    attempts.spans,
                    failure.getMessage());
            return failure;
        }
    }

    /** The steps of storing a batch. A step that has succeeded is not repeated by the next attempt. */
    private final class Attempts {
        final TenantId tenant;
        final SpanBatch batch;
        final int bytes;

        /** Valid or not. */
        final int spans;

        final ServiceSpanCounts.Request counts;

        /** What the client has sent, in the singular. */
        private final String noun;

        private boolean withinRate;
        private SpanBatch truncated;

        /** The limit of the tenant that the last attempt ran into, as a label of metrics. */
        private Optional<String> tenantLimit = Optional.empty();

        Attempts(TenantId tenant, SpanBatch batch, int bytes, ServiceSpanCounts.Request counts, String noun) {
            this.noun = noun;
            this.tenant = tenant;
            this.batch = batch;
            this.bytes = bytes;
            this.spans = batch.spanCount() + batch.rejectedSpans();
            this.counts = counts;
        }

        /** Charges the rate limit; false if an earlier attempt has. */
        boolean limitRate() throws RequestException {
            if (withinRate) {
                return false;
            }
            tenantLimit = Optional.of(RATE_LIMITED);
            acquireRate(tenant, limiters, limits.apply(tenant), bytes);
            tenantLimit = Optional.empty();
            withinRate = true;
            return true;
        }

        Receipt store() throws RequestException {
            if (truncated == null) {
                debugging.received(tenant, batch);
                for (SpanRejection rejection : batch.rejections()) {
                    metrics.discarded(tenant, rejection.reason().label(), rejection.spans());
                }
                if (batch.spanCount() == 0) {
                    if (batch.rejections().stream().allMatch(SpanTimeCheck::hasCaused)) {
                        return receipt(PushResult.ALL_STORED); // as Tempo, which reports a success
                    }
                    throw new RequestException(
                            Status.Code.INVALID_ARGUMENT, batch.rejections().getFirst().example());
                }
                truncated = truncate(tenant, batch, limits.apply(tenant).maxAttributeBytes(), counts);
            }
            try {
                PushResult stored = sink.push(tenant, truncated);
                for (PushResult.Refusal refusal : stored.refusals()) {
                    if (refusal.reason().equals(PushResult.INVALID_TENANT)) {
                        throw new RequestException(Status.Code.INVALID_ARGUMENT, refusal.message());
                    }
                }
                return receipt(stored);
            } catch (IngestBackpressureException e) {
                tenantLimit = e.tenantLimit();
                throw new RequestException(Status.Code.UNAVAILABLE, e.getMessage(), e.retryAfter());
            }
        }

        /** Counts and logs the spans that were left out of a stored batch. */
        private Receipt receipt(PushResult stored) {
            List<SpanRejection> rejections = batch.rejections();
            int rejected = batch.rejectedSpans() + stored.refusedSpans();
            if (rejected == 0) {
                return truncated == batch ? Receipt.ALL : Receipt.TRUNCATED;
            }
            StringBuilder message = new StringBuilder();
            for (SpanRejection r : rejections) {
                discarded(r.spans(), r.reason().label(), r.example(), message);
            }
            if (!rejections.isEmpty()) {
                counts.refusedInvalid(rejections.getFirst().example());
            }
            for (PushResult.Refusal r : stored.refusals()) {
                discarded(r.spans(), r.reason(), r.message(), message);
                counts.refused(r);
                debugging.discarded(tenant, batch, r.indexes().stream(), r.reason());
            }
            return new Receipt(rejected, message.toString());
        }

        /** Logs discarded spans, and adds them to the message for the client. */
        private void discarded(int count, String reason, String example, StringBuilder message) {
            warnings.warn(
                    List.of(tenant, reason, noun),
                    "discarded {} {}s of tenant {}, reason {}: {}",
                    count,
                    noun,
                    tenant,
                    reason,
                    example);
            if (!message.isEmpty()) {
                message.append("; ");
            }
            message.append(count).append(' ').append(noun).append(count == 1 ? "" : "s").append(" refused as ");
            message.append(reason).append(": ").append(example);
        }

        /** Why the last attempt failed, for people who cannot send the request again. */
        String reason(RequestException failure) {
            if (!failure.isTemporary() || !tenantLimit.equals(Optional.of(RATE_LIMITED))) {
                return failure.getMessage();
            }
            return String.format(
                    Locale.ROOT,
                    "the rate limit of %,d bytes per second is exceeded (ingestion.rate_limit_bytes)",
                    limits.apply(tenant).ownRateBytes());
        }

        /** No further attempt follows. */
        void discard(RequestException failure) {
            tenantLimit.ifPresent(reason -> metrics.discarded(tenant, reason, spans));
            debugging.discardedAll(tenant, batch, failure.getMessage());
        }
    }

    private void acquireRate(
            TenantId tenant, Map<TenantId, RateLimiter> buckets, IngestionLimits limit, int bytes)
            throws RequestException {
        // Clients and alerts look for the first word of the messages.
        long largest = RateLimiter.largestBatch(limit.ownRateBytes(), limit.burstBytes());
        if (bytes > largest) {
            throw RequestException.neverFits(
                    "RATE_LIMITED: a request of %d bytes can never pass: tenant %s may send %d at once (ingestion.burst_size_bytes and rate_limit_bytes). Send smaller batches, or raise the limits"
                            .formatted(bytes, tenant, largest));
        }
        if (limiter(buckets, tenant, limit).tryAcquire(bytes, limit.ownRateBytes(), limit.burstBytes())) {
            return;
        }
        boolean retry = limit.retryInfo() && !retryAfter.isZero();
        throw new RequestException(
                Status.Code.RESOURCE_EXHAUSTED,
                "RATE_LIMITED: tenant %s has sent more than its %d bytes a second (ingestion.rate_limit_bytes%s), and this request has %d bytes. Send it again later, send less, or raise the limit"
                        .formatted(
                                tenant,
                                limit.ownRateBytes(),
                                limit.sharedBy() > 1
                                        ? ", divided among " + limit.sharedBy() + " distributors"
                                        : "",
                                bytes),
                retry ? retryAfter : null);
    }

    private SpanBatch truncate(
            TenantId tenant, SpanBatch batch, int maxBytes, ServiceSpanCounts.Request counts) {
        return AttributeTruncation.apply(
                batch,
                maxBytes,
                cut -> {
                    metrics.truncated(tenant, cut);
                    counts.truncated(cut.resource());
                    warnings.warn(
                            List.of(tenant, "truncated"),
                            "truncated attribute {} of service {}, tenant {}, from {} to {} bytes;"
                                    + " raise distributor.max_attribute_bytes, or the tenant's"
                                    + " ingestion.max_attribute_bytes, to keep such values whole",
                            cut.key(),
                            counts.service(cut.resource()),
                            tenant,
                            cut.bytes(),
                            maxBytes);
                });
    }
}
