package io.tempo.core.facts;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.tempopb.TraceCause;

import java.util.List;

/**
 * The properties that errors must share to be counted as the same error, such as the operation and
 * the exception type.
 *
 * @param fields see {@link io.tempo.core.cause.ErrorAnalysis.Origin#type}
 * @param chain the keys of the failed client and producer spans above such an error, which only
 *     passed it on
 */
public record ErrorType(TraceCause fields, ErrorKey key, List<ErrorKey> chain) {
    /**
     * Returns the type of an error. Ids and numbers in its messages must already be replaced by
     * placeholders.
     */
    public static ErrorType of(TraceCause fields) {
        return new ErrorType(
                fields,
                ErrorKey.ofMasked(fields),
                fields.getChainList().stream().map(ErrorKey::ofMasked).toList());
    }
}
