package io.tempo.querier.api.response;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.stream.CancelledSubscriptionException;

import org.junit.jupiter.api.Test;

import java.util.concurrent.CompletableFuture;

class ChunkedResponseWriterTest {

    @Test
    void aClientThatLeavesEndsTheWriterQuietly() throws Exception {
        CompletableFuture<Thread> writer = new CompletableFuture<>();
        CompletableFuture<Throwable> uncaught = new CompletableFuture<>();
        HttpResponse response =
                ChunkedResponseWriter.response(
                        ResponseHeaders.of(200),
                        pieces -> {
                            Thread.currentThread()
                                    .setUncaughtExceptionHandler((_, e) -> uncaught.complete(e));
                            pieces.send(HttpData.ofUtf8("first"));
                            writer.complete(Thread.currentThread());
                            pieces.send(HttpData.ofUtf8("second"));
                        });
        Thread thread = writer.get();

        response.abort(CancelledSubscriptionException.get());
        thread.join();

        assertThat(uncaught).isNotDone();
    }
}
