package com.example.shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tempo.junit.TempoExtension;
import io.tempo.junit.Trace;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;

class ShopTest {

    @RegisterExtension static final TempoExtension tempo = TempoExtension.create();

    /** A busy build machine may need more than the default of 15 seconds for the first export. */
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private static Process shop;
    private static URI checkout;

    @BeforeAll
    static void startTheShopWithTheAgent() throws Exception {
        ProcessBuilder builder =
                new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-javaagent:target/opentelemetry-javaagent.jar",
                        "-Dotel.service.name=shop",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Shop.class.getName());
        builder.environment().putAll(tempo.environment());
        shop = builder.redirectError(Path.of("target", "shop.log").toFile()).start();
        String port = shop.inputReader(StandardCharsets.UTF_8).readLine();
        checkout = URI.create("http://localhost:" + port + "/checkout");
    }

    @AfterAll
    static void stopTheShop() {
        shop.destroy();
    }

    private static void checkOut() throws Exception {
        HttpRequest request =
                HttpRequest.newBuilder(checkout).POST(HttpRequest.BodyPublishers.noBody()).build();
        HttpResponse<Void> response =
                HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.discarding());
        assertEquals(204, response.statusCode());
    }

    @Test
    void aCheckoutWritesToTheDatabase() throws Exception {
        checkOut();

        Trace trace =
                tempo.assertThat("{ name = \"POST /checkout\" } >> { span.db.system.name != nil }")
                        .within(PATIENCE)
                        .hasTraces(1)
                        .get(0);
        assertEquals("shop", trace.spans().get(0).serviceName());
        assertEquals(204L, trace.spans().get(0).attributes().get("http.response.status_code"));
    }

    @Test
    void aCheckoutNeedsFewQueries() throws Exception {
        checkOut();

        tempo.assertThat("{ name = \"POST /checkout\" }").within(PATIENCE).hasTraces(1);
        tempo.assertThat("{ span.db.system.name != nil } | count() > 10")
                .within(Duration.ofMillis(500))
                .hasNoTraces();
    }
}
