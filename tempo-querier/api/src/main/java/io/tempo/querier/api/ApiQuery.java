package io.tempo.querier.api;

import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.api.response.Reply;
import io.tempo.querier.frontend.PartialAnswers;
import io.tempo.querier.frontend.context.Caller;

/**
 * A query that is asked alike over HTTP and as a gRPC stream.
 *
 * @param <M> the message that answers it
 */
@FunctionalInterface
interface ApiQuery<M> {
    Reply<M> ask(Parameters parameters, Caller caller, PartialAnswers<M> partial)
            throws ApiException, InterruptedException;
}
