/**
 * Parses and checks the parameters of requests. An invalid parameter causes an {@link
 * io.tempo.querier.api.request.ApiException} whose message names the parameter.
 */
package io.tempo.querier.api.request;
