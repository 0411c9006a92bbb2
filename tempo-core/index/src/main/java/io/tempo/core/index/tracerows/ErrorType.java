package io.tempo.core.index.tracerows;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.tempopb.TraceCause;

import java.util.List;

/**
 * The properties that all errors of one group have in common.
 *
 * @param fields see {@link io.tempo.core.cause.Verdict.Origin#type}
 * @param chain the error keys of the calls that passed such an error on
 */
public record ErrorType(TraceCause fields, ErrorKey key, List<ErrorKey> chain) {
    /** Returns the type for the given fields, whose messages must already be masked. */
    public static ErrorType of(TraceCause fields) {
        return new ErrorType(
                fields,
                ErrorKey.ofMasked(fields),
                fields.getChainList().stream().map(ErrorKey::ofMasked).toList());
    }
}
