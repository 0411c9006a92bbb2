package io.tempo.querier.api;

import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.grpc.Status;
import io.tempo.core.model.TenantId;
import io.tempo.core.server.RequestException;
import io.tempo.core.server.Requester;

import java.util.List;

/**
 * The tenants that a query reads, with refusals in the form of the query API.
 *
 * @param several whether a query may name several, joined by {@code |}
 */
record QueryTenants(boolean several) {

    /** The tenants of a request, sorted, each once. */
    List<TenantId> resolve(ServiceRequestContext ctx) throws ApiException {
        Requester requester = Requester.of(ctx);
        try {
            return several ? requester.tenants() : List.of(requester.tenant());
        } catch (RequestException e) {
            // Tempo ends only this message with a line break.
            String end = e.code() == Status.Code.UNAUTHENTICATED ? "\n" : "";
            throw new ApiException(HttpStatus.valueOf(e.httpStatus()), e.getMessage() + end);
        }
    }
}
