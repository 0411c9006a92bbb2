package io.tempo.querier.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpRequestWriter;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.stream.ClosedStreamException;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.frontend.FrontendKit;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.concurrent.atomic.AtomicBoolean;

/** The body may have arrived, or its stream may have ended, before an endpoint asks for it. */
@Timeout(300)
final class ApiCallTest {

    private final HttpRequestWriter request = HttpRequest.streaming(HttpMethod.POST, "/");

    private ApiCall callWith(String... pieces) {
        ApiCall call =
                new ApiCall(
                        ServiceRequestContext.of(request),
                        request,
                        FrontendKit.caller("shop", new AtomicBoolean()));
        for (String piece : pieces) {
            request.write(HttpData.ofUtf8(piece));
        }
        return call;
    }

    @Test
    void aBodyOfJustTheLimitIsRead() throws ApiException {
        ApiCall call = callWith("1234", "5", "6789", "0");
        request.close();

        assertThat(call.body(10)).asString().isEqualTo("1234567890");
    }

    @Test
    void aBodyOverTheLimitIsRefusedWithTheLimit() {
        ApiCall call = callWith("123456", "78901");
        request.close();

        assertRefused(call, HttpStatus.REQUEST_ENTITY_TOO_LARGE, "11 vs. 10 bytes");
    }

    /** Any other exception would be logged as a defect of the server. */
    @Test
    void anAbortedUploadIsTheClientsError() {
        ApiCall call = callWith("{");
        request.abort(ClosedStreamException.get());

        assertRefused(call, HttpStatus.BAD_REQUEST, "ended before its body was complete");
    }

    private static void assertRefused(ApiCall call, HttpStatus status, String message) {
        assertThatThrownBy(() -> call.body(10))
                .isInstanceOfSatisfying(
                        ApiException.class, e -> assertThat(e.status()).isEqualTo(status))
                .hasMessageContaining(message);
    }
}
