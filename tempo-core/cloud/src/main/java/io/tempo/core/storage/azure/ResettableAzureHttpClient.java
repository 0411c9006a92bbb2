package io.tempo.core.storage.azure;

import com.azure.core.http.HttpClient;
import com.azure.core.http.HttpRequest;
import com.azure.core.http.HttpResponse;
import com.azure.core.util.Context;

import reactor.core.publisher.Mono;

import java.util.function.Supplier;

/**
 * An HTTP client whose connection pool can be replaced, since Java's client offers no way to empty
 * one. A replaced client ends once its requests have. Thread-safe.
 */
final class ResettableAzureHttpClient implements HttpClient {

    private final Supplier<HttpClient> clients;
    private volatile HttpClient current;

    ResettableAzureHttpClient(Supplier<HttpClient> clients) {
        this.clients = clients;
        this.current = clients.get();
    }

    /** Later requests use new connections, and running ones go on. */
    void replace() {
        current = clients.get();
    }

    @Override
    public Mono<HttpResponse> send(HttpRequest request) {
        return current.send(request);
    }

    @Override
    public Mono<HttpResponse> send(HttpRequest request, Context context) {
        return current.send(request, context);
    }

    @Override
    public HttpResponse sendSync(HttpRequest request, Context context) {
        return current.sendSync(request, context);
    }
}
