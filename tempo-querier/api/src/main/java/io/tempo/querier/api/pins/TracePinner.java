package io.tempo.querier.api.pins;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.summingLong;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.util.concurrent.Striped;
import com.linecorp.armeria.common.HttpStatus;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.config.OverrideLimits;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceSummaryLine;
import io.tempo.core.storage.pins.Pin;
import io.tempo.core.storage.pins.PinStore;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.frontend.QueryFrontend;
import io.tempo.querier.frontend.TraceByIdQuery;
import io.tempo.querier.frontend.context.Caller;
import io.tempo.querier.frontend.context.QueryContext;

import java.io.IOException;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import java.util.function.BiFunction;

/**
 * Pins traces. Processes share no lock, so a pin is written first, then checked against the
 * redactions and the limits once more, and only then committed. A process that submits a redaction
 * or writes a pin after that check finds this pin in the store. Thread-safe.
 */
public final class TracePinner {

    private static final int ATTEMPTS = 3;
    private static final int NAMED_IN_REFUSAL = 3;

    private final QueryFrontend frontend;
    private final BiFunction<Caller, TraceId, QueryContext> lookups;
    private final Clock clock;
    private final PinStore store;
    private final PinPolicy rules;

    /** Two pins at once would both be refused where only one fits. */
    private final Striped<Lock> tenants = Striped.lazyWeakLock(1024);

    /**
     * Pins what a query-frontend finds.
     *
     * @param lookups begins a lookup of a trace, with its time limit
     */
    public TracePinner(
            QueryFrontend frontend,
            BiFunction<Caller, TraceId, QueryContext> lookups,
            Clock clock,
            PinStore store,
            PinPolicy rules) {
        this.frontend = frontend;
        this.lookups = lookups;
        this.clock = clock;
        this.store = store;
        this.rules = rules;
    }

    /**
     * Stores all that a lookup finds of a trace as a new pin.
     *
     * @throws ApiException if it is refused
     * @throws IOException if the store fails; the pin may exist all the same
     */
    public void pin(Caller caller, TraceId id, String note, String pinnedBy)
            throws ApiException, IOException, InterruptedException {
        TenantId tenant = caller.first();
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            checkRoom(tenant);
            String redactions = version(tenant, id, TracesData.getDefaultInstance());
            TracesData trace = lookUp(caller, id);
            ObjectNode description =
                    TraceSummaryLine.of(id, trace)
                            .put("pinnedUnixMs", clock.millis())
                            .put("note", note)
                            .put("pinnedBy", TraceSummaryLine.shortened(pinnedBy));
            Lock lock = tenants.get(tenant);
            lock.lockInterruptibly();
            try {
                // Before the write too, since a crash after it would leave redacted spans.
                if (version(tenant, id, trace).equals(redactions)
                        && commit(store.write(tenant, id, description, trace), trace, redactions)) {
                    return;
                }
            } finally {
                lock.unlock();
            }
        }
        throw new ApiException(
                HttpStatus.CONFLICT, "the trace was redacted or unpinned meanwhile; try again");
    }

    /**
     * Spares a full tenant the lookup and the write. The check before the commit is what counts.
     */
    private void checkRoom(TenantId tenant) throws ApiException, IOException {
        try {
            checkLimits(tenant, store.known(tenant), 0);
        } catch (ApiException fullAtLastListing) {
            // Another process may have removed pins since.
            checkLimits(tenant, store.list(tenant), 0);
        }
    }

    /** The version of the tenant's redactions; refuses a trace that one of them may be removing. */
    private String version(TenantId tenant, TraceId id, TracesData spans)
            throws ApiException, IOException {
        Optional<String> version = rules.redactions().version(tenant, id, spans);
        if (version.isEmpty()) {
            throw new ApiException(
                    HttpStatus.CONFLICT,
                    "a redaction may be removing this trace; try again when 'tempo redact'"
                            + " shows that it has finished");
        }
        return version.get();
    }

    /** Commits a pin, or else deletes it. */
    private boolean commit(Pin pin, TracesData spans, String redactions)
            throws ApiException, IOException {
        boolean isCommitted = false;
        try {
            if (version(pin.tenant(), pin.trace(), spans).equals(redactions)) {
                List<Pin> others =
                        store.list(pin.tenant()).stream()
                                .filter(other -> !other.id().equals(pin.id()))
                                .toList();
                checkLimits(pin.tenant(), others, pin.bytes());
                isCommitted = store.commit(pin);
            }
            return isCommitted;
        } finally {
            if (!isCommitted) {
                store.delete(pin);
            }
        }
    }

    private TracesData lookUp(Caller caller, TraceId id) throws ApiException, InterruptedException {
        Optional<TracesData> trace =
                frontend.copyTrace(
                        lookups.apply(caller, id), query(id, TraceByIdQuery.Where.WITH_PINS));
        if (!caller.caveats().missing().isEmpty()) {
            throw new ApiException(
                    HttpStatus.SERVICE_UNAVAILABLE,
                    "the trace was not pinned, since spans may be missing: "
                            + caller.caveats().missing().getFirst());
        }
        if (trace.isEmpty()) {
            throw new ApiException(
                    HttpStatus.UNPROCESSABLE_ENTITY,
                    ("the trace exceeds the %,d bytes that a pin may have with this heap; give the"
                                    + " query-frontend more memory, or save it with 'tempo export'")
                            .formatted(frontend.maxWholeTraceBytes()));
        }
        if (trace.get().getResourceSpansCount() == 0) {
            throw new ApiException(HttpStatus.NOT_FOUND, "there is no trace " + id.toHex());
        }
        return trace.get();
    }

    /** Checks that there is room for one more pin of so many bytes. */
    private void checkLimits(TenantId tenant, List<Pin> listed, long bytes) throws ApiException {
        OverrideLimits.Pins limits = rules.limits().apply(tenant);
        if (limits.maxPins() == 0 || limits.maxBytes() == 0) {
            throw refusal("pins are turned off: pins.max_pins or pins.max_bytes is 0");
        }
        if (bytes > limits.maxBytes()) {
            throw refusal(
                    "the trace has %,d bytes, and all pins may have %,d (pins.max_bytes)"
                            .formatted(bytes, limits.maxBytes()));
        }
        List<Pin> pins = Pin.counted(listed);
        long excess = bytes + pins.stream().mapToLong(Pin::bytes).sum() - limits.maxBytes();
        if (pins.size() >= limits.maxPins()) {
            throw refusal(
                    "the limit of %,d pins is reached (pins.max_pins); unpin %,d or more, such as %s"
                            .formatted(
                                    limits.maxPins(),
                                    pins.size() - limits.maxPins() + 1,
                                    largest(pins)));
        }
        if (excess > 0) {
            throw refusal(
                    "all pins may have %,d bytes (pins.max_bytes); unpin %,d bytes or more, such as %s"
                            .formatted(limits.maxBytes(), excess, largest(pins)));
        }
    }

    private static String largest(List<Pin> pins) {
        return pins.stream()
                .collect(groupingBy(pin -> pin.trace().toHex(), summingLong(Pin::bytes)))
                .entrySet()
                .stream()
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .limit(NAMED_IN_REFUSAL)
                .map(trace -> "%s (%,d bytes)".formatted(trace.getKey(), trace.getValue()))
                .collect(joining(", ", "the largest: ", ". 'tempo pin' lists them all"));
    }

    private static ApiException refusal(String message) {
        return new ApiException(HttpStatus.UNPROCESSABLE_ENTITY, message);
    }

    private static TraceByIdQuery query(TraceId id, TraceByIdQuery.Where where) {
        return new TraceByIdQuery(id, where, Long.MIN_VALUE, Long.MAX_VALUE, 0);
    }
}
