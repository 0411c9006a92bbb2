package io.tempo.querier.api.response;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpStatus;

import io.tempo.querier.api.request.ApiException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which failures are logged as errors of the server. */
final class FailureTest {

    @ParameterizedTest
    @ValueSource(ints = {400, 401, 404, 413, 422, 429})
    void aRefusedRequestIsNoInternalError(int status) {
        Failure failure = Failure.of(new ApiException(HttpStatus.valueOf(status), "refused"));
        assertThat(failure.isInternal()).isFalse();
    }

    @Test
    void anUnexpectedExceptionIsAnInternalError() {
        assertThat(Failure.of(new IllegalStateException()).isInternal()).isTrue();
    }
}
