package io.tempo.querier.api.response;

import java.util.List;

/**
 * An answer as API message.
 *
 * @param <M> the message
 * @param unreadable what is wrong with data that the answer is without, because it could not be
 *     read
 */
public record Reply<M>(M message, List<String> unreadable) {}
