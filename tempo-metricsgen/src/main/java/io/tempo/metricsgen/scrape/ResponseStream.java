package io.tempo.metricsgen.scrape;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponseWriter;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The body of a streamed response. Writes are buffered; only {@link #flush} waits for the client.
 */
final class ResponseStream extends ByteArrayOutputStream {

    private static final int CHUNK_BYTES = 64 << 10;

    /**
     * How long a client may stall. Prometheus gives up a whole scrape after ten seconds by default.
     */
    private static final long STALL_SECONDS = 10;

    private final HttpResponseWriter response;

    ResponseStream(HttpResponseWriter response) {
        this.response = response;
    }

    /**
     * Sends the buffer if it holds a whole chunk.
     *
     * @throws IOException if the client has disconnected or stopped reading
     */
    @Override
    public void flush() throws IOException {
        if (size() < CHUNK_BYTES) {
            return;
        }
        send();
        try {
            response.whenConsumed().get(STALL_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("the client has stopped reading the response", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
    }

    /** Sends the rest. The response stays open. */
    @Override
    public void close() throws IOException {
        send();
    }

    private void send() throws IOException {
        if (!response.tryWrite(HttpData.wrap(toByteArray()))) {
            throw new IOException("the client has disconnected");
        }
        reset();
    }
}
