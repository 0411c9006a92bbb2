package io.tempo.core.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.Server;

import io.grpc.Status;
import io.tempo.core.testing.TestServers;

import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;

@Timeout(300)
final class ServerDefaultsTest {

    @ParameterizedTest
    @CsvSource({
        "more than ten bytes, 413, false",
        "time out, 503, false",
        "cancel, 500, false",
        "defect, 500, true"
    })
    void onlyADefectIsLoggedWithAStackTrace(String body, int status, boolean isLogged)
            throws IOException {
        CompletableFuture<Boolean> logged = new CompletableFuture<>();
        HttpService service =
                (ctx, request) -> {
                    ctx.setMaxRequestLength(10);
                    var _ =
                            ctx.log()
                                    .whenComplete()
                                    .thenRun(() ->
                                            logged.complete(ctx.shouldReportUnloggedExceptions()));
                    return HttpResponse.of(
                            request.aggregate()
                                    .thenApply(whole -> {
                                        if (whole.contentUtf8().equals("defect")) {
                                            throw new IllegalStateException("a defect");
                                        }
                                        if (whole.contentUtf8().equals("cancel")) {
                                            throw Status.CANCELLED.asRuntimeException();
                                        }
                                        ctx.timeoutNow();
                                        return HttpResponse.streaming();
                                    }));
                };
        try (Server server =
                TestServers.builder().service("/", RoutePermission.READ.apply(service)).build()) {
            WebClient client =
                    WebClient.builder("h1c://127.0.0.1:" + ServerDefaults.start(server))
                            .responseTimeoutMillis(0)
                            .build();

            assertThat(client.blocking().post("/", body).status().code()).isEqualTo(status);
            assertThat(logged.join()).isEqualTo(isLogged);
        }
    }
}
