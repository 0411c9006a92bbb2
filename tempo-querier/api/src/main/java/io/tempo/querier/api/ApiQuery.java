package io.tempo.querier.api;

import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.frontend.PartialResultListener;
import io.tempo.querier.frontend.context.Caller;

/**
 * Answers one kind of query, in the same way for an HTTP request and for a gRPC stream.
 *
 * @param <M> the type of the response message
 */
@FunctionalInterface
interface ApiQuery<M> {
    M ask(Parameters parameters, Caller caller, PartialResultListener<M> partial)
            throws ApiException, InterruptedException;
}
