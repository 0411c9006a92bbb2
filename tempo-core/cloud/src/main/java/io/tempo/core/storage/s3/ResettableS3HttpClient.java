package io.tempo.core.storage.s3;

import io.tempo.core.storage.bucket.Bucket;

import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpClient;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Supplier;

/**
 * An HTTP client whose connection pool can be replaced, since the SDK offers no way to empty one.
 * Thread-safe.
 */
final class ResettableS3HttpClient implements SdkHttpClient {

    private record Retired(SdkHttpClient client, long sinceNanos) {}

    private final Supplier<SdkHttpClient> clients;

    /** Closing a client would end its requests. The SDK closes its idle connections by itself. */
    private final Deque<Retired> retired = new ArrayDeque<>();

    private volatile SdkHttpClient current;

    ResettableS3HttpClient(Supplier<SdkHttpClient> clients) {
        this.clients = clients;
        this.current = clients.get();
    }

    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
        return current.prepareRequest(request);
    }

    /** Later requests use new connections, and running ones go on. */
    synchronized void replace() {
        long now = System.nanoTime();
        SdkHttpClient previous = current;
        current = clients.get();
        retired.addLast(new Retired(previous, now));
        while (now - retired.getFirst().sinceNanos > Bucket.WRITE_LIMIT.toNanos()) {
            retired.removeFirst().client.close();
        }
    }

    @Override
    public synchronized void close() {
        current.close();
        retired.forEach(old -> old.client.close());
        retired.clear();
    }
}
