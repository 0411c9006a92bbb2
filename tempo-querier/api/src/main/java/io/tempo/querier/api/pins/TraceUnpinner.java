package io.tempo.querier.api.pins;

import com.linecorp.armeria.common.HttpStatus;

import io.tempo.core.model.TraceId;
import io.tempo.core.storage.pins.Pin;
import io.tempo.core.storage.pins.PinStore;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.frontend.QueryFrontend;
import io.tempo.querier.frontend.TraceByIdQuery;
import io.tempo.querier.frontend.context.Caller;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.job.SpanFilter;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/** Removes the pins of a trace, and protects those that are its last copy. Thread-safe. */
public final class TraceUnpinner {

    private static final String LAST_COPY =
            "the pin may be the last copy of this trace, or of some of its spans; ";

    private final QueryFrontend frontend;
    private final BiFunction<Caller, TraceId, QueryContext> lookups;
    private final PinStore store;

    /**
     * Looks for other copies with a query-frontend.
     *
     * @param lookups begins a lookup of a trace, with its time limit
     */
    public TraceUnpinner(
            QueryFrontend frontend,
            BiFunction<Caller, TraceId, QueryContext> lookups,
            PinStore store) {
        this.frontend = frontend;
        this.lookups = lookups;
        this.store = store;
    }

    /**
     * Deletes all pins of a trace.
     *
     * @param force whether to do so even if they may have the last copy of some spans
     * @param deletionRefusal why the caller may not delete a last copy; empty if it may
     * @throws ApiException 404 if there is no pin. For a last copy, 403 with the refusal, or else
     *     409 without {@code force}
     */
    public void unpin(Caller caller, TraceId id, boolean force, Optional<String> deletionRefusal)
            throws ApiException, IOException, InterruptedException {
        List<Pin> pins = store.list(caller.first(), id);
        if (pins.isEmpty()) {
            throw new ApiException(HttpStatus.NOT_FOUND, "trace " + id.toHex() + " is not pinned");
        }
        boolean mayDeleteLastCopy = force && deletionRefusal.isEmpty();
        if (!mayDeleteLastCopy && isLastCopy(caller, id)) {
            throw deletionRefusal.isPresent()
                    ? new ApiException(HttpStatus.FORBIDDEN, LAST_COPY + deletionRefusal.get())
                    : new ApiException(
                            HttpStatus.CONFLICT,
                            LAST_COPY + "to delete them for good, add force=true");
        }
        for (Pin pin : pins) {
            store.delete(pin);
        }
    }

    private boolean isLastCopy(Caller caller, TraceId id) throws InterruptedException {
        int withPins = countSpans(caller, id, TraceByIdQuery.Where.WITH_PINS);
        return countSpans(caller, id, TraceByIdQuery.Where.EVERYWHERE) < withPins
                || !caller.caveats().missing().isEmpty();
    }

    private int countSpans(Caller caller, TraceId id, TraceByIdQuery.Where where)
            throws InterruptedException {
        TraceByIdQuery query = new TraceByIdQuery(id, where, Long.MIN_VALUE, Long.MAX_VALUE, 0);
        return frontend.outline(lookups.apply(caller, id), query, SpanFilter.ALL, Integer.MAX_VALUE)
                .outline()
                .count();
    }
}
