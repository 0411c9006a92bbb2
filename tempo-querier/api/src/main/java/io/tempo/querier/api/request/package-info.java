/**
 * Parses and checks the parameters of requests. An invalid one is an {@link
 * io.tempo.querier.api.request.ApiException} that names it.
 */
package io.tempo.querier.api.request;
