package io.tempo.querier.remote;

import com.linecorp.armeria.client.Endpoint;

import java.io.IOException;
import java.util.List;

/** Finds out where query-frontends are. Thread-safe. */
@FunctionalInterface
interface FrontendResolver {

    /**
     * All servers that an address of the configuration stands for; blocks.
     *
     * @throws IOException if they cannot be found out now
     */
    List<Endpoint> resolve(String address) throws IOException;
}
