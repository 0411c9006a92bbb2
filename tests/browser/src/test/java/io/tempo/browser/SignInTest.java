package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.Server;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.tempo.core.auth.TokenSecrets;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.support.ui.FluentWait;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/** Signing in with a token, and at a proxy. */
@ExtendWith(ShopInBrowser.class)
@FullSuite
class SignInTest {

    @TempDir private Path folder;

    /** The browser logs every refusal as an error. */
    @AfterEach
    void forgetRefusals(Browser browser) {
        browser.checkLogs("status of 401", "status/services - Failed to load");
    }

    private static void await(Callable<Boolean> condition) {
        new FluentWait<>(condition)
                .withTimeout(Duration.ofMinutes(2))
                .pollingEvery(Duration.ofMillis(100))
                .until(check -> assertDoesNotThrow(check::call));
    }

    /**
     * Starts a search without results in one action. Typing would request suggestions, and their
     * refusal would open the dialog in the middle of the text.
     */
    private static void searchForNothing(Browser browser) {
        browser.click(".builder select option[value*=cancelled]", "");
    }

    /** Spans so old that a page does not poll for more of their trace. */
    private static ExportTraceServiceRequest oldCheckout() {
        Shop shop = new Shop(3);
        shop.checkout((System.currentTimeMillis() - 300_000) * 1_000_000, false, false);
        return shop.request();
    }

    private Path writeToken(String secret) throws IOException {
        return Files.writeString(
                folder.resolve("tokens.yaml"),
                "tokens: [{name: ada, sha256: %s, tenants: [shop, bank], roles: [read, write]}]"
                        .formatted(TokenSecrets.sha256(secret)));
    }

    @Test
    void aTokenIsAskedForOnceAndTheViewOutlastsIt(Browser browser) throws Exception {
        String auth = "auth: {tokens_file: '%s'}".formatted(writeToken("first"));
        try (RunningTempo tempo = new RunningTempo(folder, "multitenancy_enabled: true", auth);
                var _ = browser.visit(tempo.address("/"))) {
            tempo.send(oldCheckout(), "Authorization", "Bearer first", "X-Scope-OrgID", "shop");
            browser.enter("input[name=token]", "wrong");
            browser.see("dialog [role=alert]", "invalid token");
            browser.checkAccessibility();
            browser.enter("input[name=token]", "first");
            browser.see("h1", "Waiting for the first span");
            browser.click("select.tenant option", "shop");
            browser.see(".found", "web");

            browser.click(".top > a", "Status");
            browser.see("h1", "Ready");
            browser.see(".state", "are shown to tokens with the role admin");
            assertThat(browser.count(".problem, .config")).isZero();
            browser.click("nav a", "Search");

            browser.reload();
            browser.see(".found", "web");
            assertThat(browser.address()).doesNotContain("first");
            assertThat(browser.measure("arguments[0]([document.cookie.length])"))
                    .containsExactly(0);

            writeToken("second");
            await(
                    () ->
                            tempo.get("/api/echo", "Authorization", "Bearer first").statusCode()
                                    == 401);
            searchForNothing(browser);
            browser.see("dialog h2", "Sign in");
            browser.see(".found", "web");
            browser.enter("input[name=token]", "second");
            await(() -> browser.count(".found b") == 0);

            browser.click("header button", "Sign out");
            browser.see("input[name=token]", "");
        }
    }

    @Test
    void theViewStaysWhenAProxyAsksForASignIn(Browser browser, RunningTempo tempo) {
        WebClient upstream =
                WebClient.of(tempo.address("").replace("http://localhost", "h1c://127.0.0.1"));
        AtomicReference<Supplier<HttpResponse>> refusal = new AtomicReference<>();
        Server proxy =
                Server.builder()
                        .http(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                        .connectionDrainDuration(Duration.ZERO)
                        .serviceUnder(
                                "/",
                                (ctx, request) -> {
                                    Supplier<HttpResponse> current = refusal.get();
                                    return current == null
                                                    || request.path()
                                                            .matches(".*\\.(js|css|svg|woff2)")
                                            ? upstream.execute(request)
                                            : current.get();
                                })
                        .build();
        proxy.start().join();
        // The page would poll for more spans of newer traces.
        long end = System.currentTimeMillis() / 1000 - 60;
        String page = "/ui/?start=%d&end=%d".formatted(end - 3600, end);
        try (var _ = browser.visit("http://localhost:" + proxy.activeLocalPort() + page)) {
            browser.see(".found", "POST /checkout");
            refusal.set(() -> HttpResponse.of(HttpStatus.UNAUTHORIZED));
            searchForNothing(browser);
            browser.see("dialog a", "Sign in again");
            browser.see(".found", "POST /checkout");

            refusal.set(() -> HttpResponse.ofRedirect("/login"));
            browser.click("dialog button", "Continue");
            browser.see("dialog a", "Sign in again");
            refusal.set(null);
            browser.click("dialog button", "Continue");
            await(() -> browser.count(".found b") == 0);
        } finally {

            proxy.stop().join();
        }
    }
}
