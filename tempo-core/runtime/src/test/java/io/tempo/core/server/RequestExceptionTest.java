package io.tempo.core.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;

import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

import java.util.concurrent.CompletionException;

class RequestExceptionTest {

    /** Exporters drop a request that gets any other 5xx. */
    @Test
    void whoFindsNoMemoryIsAskedToTryAgain() {
        RequestException refusal =
                RequestException.of(
                        new CompletionException(new OutOfMemoryError("Java heap space")),
                        LoggerFactory.getLogger(RequestExceptionTest.class));
        assertThat(refusal.code()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(refusal.httpStatus()).isEqualTo(503);
        assertThat(refusal.retryAfter()).isPositive();
    }
}
