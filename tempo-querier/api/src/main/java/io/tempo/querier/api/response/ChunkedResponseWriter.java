package io.tempo.querier.api.response;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.ResponseHeaders;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

/**
 * Sends a large response in pieces. One piece is encoded while the previous one is compressed and
 * sent, so a slow client holds at most two pieces in memory. Not thread-safe.
 */
public final class ChunkedResponseWriter {

    /** The size of a piece, in bytes or characters. */
    static final int PIECE = 1 << 16;

    private final HttpResponseWriter response;
    private CompletableFuture<Void> taken = CompletableFuture.completedFuture(null);

    private ChunkedResponseWriter(HttpResponseWriter response) {
        this.response = response;
    }

    /**
     * Returns a response whose body a callback writes.
     *
     * @param content writes it, in a thread of its own; a {@link CompletionException} aborts the
     *     response quietly
     */
    public static HttpResponse response(
            ResponseHeaders headers, Consumer<ChunkedResponseWriter> content) {
        HttpResponseWriter response = HttpResponse.streaming();
        response.write(headers);
        Thread.ofVirtual()
                .name("pieces")
                .start(() -> {
                    try {
                        content.accept(new ChunkedResponseWriter(response));
                        response.close();
                    } catch (CompletionException gone) {
                        // Closing with the cancellation of a client that has left would throw.
                        if (response.isOpen()) {
                            response.close(gone.getCause());
                        }
                    } catch (RuntimeException | Error e) {
                        response.close(e);
                        throw e;
                    }
                });
        return response;
    }

    /** Sends a piece once the client has taken the one before. */
    public void send(HttpData piece) {
        taken.join();
        if (response.tryWrite(piece)) {
            taken = response.whenConsumed();
        }
    }
}
