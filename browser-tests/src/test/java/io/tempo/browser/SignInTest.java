package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.Server;

import io.tempo.core.auth.TokenSecrets;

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
class SignInTest {

    @TempDir private Path folder;

    /** The browser logs every 401 as an error. */
    @AfterEach
    void forgetRefusals(Browser browser) {
        browser.checkLogs("status of 401");
    }

    private static void await(Callable<Boolean> condition) {
        new FluentWait<>(condition)
                .withTimeout(Duration.ofMinutes(2))
                .pollingEvery(Duration.ofMillis(100))
                .until(check -> assertDoesNotThrow(check::call));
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
        try (RunningTempo tempo = new RunningTempo(folder, "multitenancy_enabled: true", auth)) {
            tempo.send(Shop.busy(5, 60), "Authorization", "Bearer first", "X-Scope-OrgID", "shop");
            browser.open(tempo.address("/"));
            browser.enter("input[name=token]", "wrong");
            browser.see("dialog [role=alert]", "invalid token");
            browser.checkAccessibility();
            browser.enter("input[name=token]", "first");
            browser.see("h1", "Waiting for the first span");
            browser.click("select.tenant option", "shop");
            browser.see(".found", "web");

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
            browser.enter("#query", "{ name = \"none\" }");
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
                                (ctx, request) ->
                                        refusal.get() == null
                                                        || request.path().matches(".*\\.(js|css)")
                                                ? upstream.execute(request)
                                                : refusal.get().get())
                        .build();
        proxy.start().join();
        try {
            browser.open("http://localhost:" + proxy.activeLocalPort() + "/ui/");
            browser.see(".found", "POST /checkout");
            refusal.set(() -> HttpResponse.of(HttpStatus.UNAUTHORIZED));
            browser.enter("#query", "{ name = \"none\" }");
            browser.see("dialog a", "Sign in again");
            browser.see(".found", "POST /checkout");

            refusal.set(() -> HttpResponse.ofRedirect("/login"));
            browser.click("dialog button", "Continue");
            browser.see("dialog a", "Sign in again");
            refusal.set(null);
            browser.click("dialog button", "Continue");
            await(() -> browser.count(".found b") == 0);
        } finally {
            browser.open("data:,");
            proxy.stop().join();
        }
    }
}
