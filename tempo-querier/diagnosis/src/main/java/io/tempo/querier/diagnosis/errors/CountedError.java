package io.tempo.querier.diagnosis.errors;

import io.tempo.core.cause.ErrorKey;

/**
 * One error of whole traces, before rare messages are combined into one group. Immutable.
 *
 * @param key the key without what log records add, as route series have it
 * @param id the {@link ErrorKey#id} of {@code key}
 * @param message the message with placeholders, even if {@code key} has none
 * @param hasWaited whether the span gave up waiting for another span of its trace
 * @param requests the requests that have the error, whatever their outcome
 */
public record CountedError(
        ErrorKey key, String id, String message, boolean hasWaited, long requests) {

    CountedError plus(CountedError other) {
        return new CountedError(key, id, message, hasWaited, requests + other.requests);
    }
}
