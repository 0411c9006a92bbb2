package io.tempo.querier.api.pins;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.config.OverrideLimits;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;

import java.io.IOException;
import java.util.Optional;
import java.util.function.Function;

/**
 * The limits and redactions that decide whether a trace may be pinned.
 *
 * @param limits the current ones of a tenant
 */
public record PinPolicy(Function<TenantId, OverrideLimits.Pins> limits, RedactionState redactions) {

    /** The redactions as they are in the store now. */
    public interface RedactionState {

        /**
         * A text that changes with each new redaction of the tenant; empty while one may be
         * removing the trace.
         *
         * @param spans of the trace, which open queries are tested against; none before the lookup
         */
        Optional<String> version(TenantId tenant, TraceId trace, TracesData spans)
                throws IOException;
    }
}
