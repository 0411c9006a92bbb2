package io.tempo.querier.api.pins;

import com.linecorp.armeria.common.HttpStatus;

import io.tempo.core.model.TraceId;
import io.tempo.core.storage.pins.Pin;
import io.tempo.core.storage.pins.PinStore;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.frontend.QueryFrontend;
import io.tempo.querier.frontend.TraceQuery;
import io.tempo.querier.frontend.context.Caller;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.job.SpanFilter;

import java.io.IOException;
import java.util.List;
import java.util.function.BiFunction;

/** Removes the pins of a trace, and protects those that are its last copy. Thread-safe. */
public final class Unpinning {

    private final QueryFrontend frontend;
    private final BiFunction<Caller, TraceId, QueryContext> lookups;
    private final PinStore store;

    /**
     * Looks for other copies with a query-frontend.
     *
     * @param lookups begins a lookup of a trace, with its time limit
     */
    public Unpinning(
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
     * @throws ApiException if there is no pin, or {@code force} is needed
     */
    public void unpin(Caller caller, TraceId id, boolean force)
            throws ApiException, IOException, InterruptedException {
        List<Pin> pins = store.list(caller.first(), id);
        if (pins.isEmpty()) {
            throw new ApiException(HttpStatus.NOT_FOUND, "trace " + id.toHex() + " is not pinned");
        }
        if (!force && isLastCopy(caller, id)) {
            throw new ApiException(
                    HttpStatus.CONFLICT,
                    "the pin may be the last copy of this trace, or of some of its spans; to delete"
                            + " them for good, add force=true");
        }
        for (Pin pin : pins) {
            store.delete(pin);
        }
    }

    private boolean isLastCopy(Caller caller, TraceId id) throws InterruptedException {
        int withPins = countSpans(caller, id, TraceQuery.Where.WITH_PINS);
        return countSpans(caller, id, TraceQuery.Where.EVERYWHERE) < withPins
                || !caller.caveats().missing().isEmpty();
    }

    private int countSpans(Caller caller, TraceId id, TraceQuery.Where where)
            throws InterruptedException {
        TraceQuery query = new TraceQuery(id, where, Long.MIN_VALUE, Long.MAX_VALUE, 0);
        return frontend.outline(lookups.apply(caller, id), query, SpanFilter.ALL, Integer.MAX_VALUE)
                .outline()
                .count();
    }
}
