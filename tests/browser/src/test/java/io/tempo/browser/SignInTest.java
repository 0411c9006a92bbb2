package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.google.common.collect.ObjectArrays;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.tempo.core.auth.TokenSecrets;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.support.ui.FluentWait;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Supplier;

/** Signing in with a token, and at a proxy. */
@ExtendWith(ShopInBrowser.class)
@FullSuite
class SignInTest {

    private static final String[] REFUSALS = {
        "status of 401", "status/services - Failed to load", "ERR_CONNECTION"
    };

    @TempDir private Path folder;

    /** The browser logs every refusal as an error. */
    @AfterEach
    void forgetRefusals(Browser browser) {
        browser.forget("http://localhost"); // cookies are for all ports
        browser.checkLogs(REFUSALS);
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
    void aTokenIsAskedForOnceAndTheAddressOutlastsIt(Browser browser) throws Exception {
        String auth = "auth: {tokens_file: '%s'}".formatted(writeToken("first"));
        try (RunningTempo tempo = new RunningTempo(folder, "multitenancy_enabled: true", auth);
                var _ = browser.visit(tempo.address("/"))) {
            tempo.send(oldCheckout(), "Authorization", "Bearer first", "X-Scope-OrgID", "shop");
            browser.see("input[name=token]", "");
            assertThat(browser.count("dialog [role=alert]")).isZero();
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
            await(() ->
                    tempo.get("/api/echo", "Authorization", "Bearer first").statusCode() == 401);
            searchForNothing(browser);
            browser.see("dialog [role=alert]", "Your sign-in has ended: invalid token");
            browser.enter("input[name=token]", "second");
            browser.see(".nothing", "match");

            browser.click("header button", "Sign out");
            browser.see("input[name=token]", "");
        }
    }

    /** Ada has the tenant shop, Bob has bank, and the token "all" has both. */
    private RunningTempo withTwoTenants() throws Exception {
        String token = "{name: %s, sha256: %s, tenants: ['%s'], roles: [read, write]}";
        Path tokens =
                Files.writeString(
                        folder.resolve("tokens.yaml"),
                        "tokens: [%s, %s, %s]"
                                .formatted(
                                        token.formatted("ada", TokenSecrets.sha256("ada"), "shop"),
                                        token.formatted("bob", TokenSecrets.sha256("bob"), "bank"),
                                        token.formatted("all", TokenSecrets.sha256("all"), "*")));
        RunningTempo tempo =
                new RunningTempo(
                        folder,
                        "multitenancy_enabled: true",
                        "auth: {tokens_file: '%s'}".formatted(tokens));
        tempo.send(oldCheckout(), "Authorization", "Bearer ada");
        Shop bank = new Shop(4);
        bank.root("vault", "Open", (System.currentTimeMillis() - 300_000) * 1_000_000, 5).finish();
        tempo.send(bank.request(), "Authorization", "Bearer bob");
        return tempo;
    }

    @Test
    void theNextUserSeesNothingOfTheLastInAnyTab(Browser browser) throws Exception {
        try (RunningTempo tempo = withTwoTenants();
                var _ = browser.visit(tempo.address("/ui/"))) {
            browser.see("input[name=token]", "");
            browser.run(
                    "localStorage['tempo-saved-'] = '[{\"name\": \"Old\", \"query\": \"{ }\"}]'");
            browser.enter("input[name=token]", "ada");
            browser.see("header .tenant", "shop");
            browser.enter("#query", "{ name = \"Charge card\" }");
            browser.see(".matches", "Charge card");
            browser.click(".library summary", "");
            browser.see(".library [aria-label=Saved]", "Old");
            browser.see(".library", "Charge card");
            browser.follow("?");

            try (Browser.Tab other = browser.openTab(tempo.address("/ui/?p=explore"))) {
                other.visit(() -> browser.see(".groups", "web"));
                browser.click("header button", "Sign out");
                other.visit(() -> {
                    browser.see("input[name=token]", "");
                    assertThat(browser.count(".groups")).isZero();
                });
                browser.enter("input[name=token]", "bob");
                other.visit(() -> browser.see(".groups", "vault"));
            }
            browser.see("header .tenant", "bank");
            browser.see(".found", "vault");
            browser.click(".library summary", "");
            assertThat(browser.rows(".library").toString()).doesNotContain("Charge card", "Old");
            browser.click("header button", "Sign out");
            browser.see("input[name=token]", "");
        }
    }

    @Test
    void aTokenForAllTenantsIsAskedForOneAndSeesOnlyThat(Browser browser) throws Exception {
        try (RunningTempo tempo = withTwoTenants();
                Gateway gateway = new Gateway(tempo);
                var _ = browser.visit(gateway.address("/ui/?p=service&service=web"))) {
            browser.enter("input[name=token]", "all");
            browser.see("form.note", "Which one");
            browser.awaitIdle();
            assertThat(browser.count("form.note")).isOne();
            browser.enter("form.note input", "東京");
            browser.see(".problem", "\"東京\" is not a tenant id");
            browser.click("header button.tenant", "東京");
            browser.enter("form.note input", "shop");
            browser.click("nav a", "Services");
            browser.see(".groups", "web");

            gateway.hold("GET /api/.*");
            browser.run(
                    "history.pushState(null, '', '?p=explore&tenant=bank');"
                            + "dispatchEvent(new Event('popstate'))");
            browser.see("header .tenant", "bank");
            assertThat(browser.count(".groups")).isZero();
            gateway.heal();
            browser.see(".groups", "vault");

            gateway.close();
            browser.click("header button", "Sign out");
            browser.see("dialog h2", "You are still signed in");
            browser.checkAccessibility();
            gateway.start();
            browser.click("dialog button", "Close");
            browser.click("header button", "Sign out");
            browser.see("input[name=token]", "");
        }
    }

    @Test
    void thePageNamesTheTenantThatAProxyHasSet(Browser browser) throws Exception {
        try (RunningTempo tempo = new RunningTempo(folder, "multitenancy_enabled: true");
                Gateway proxy = new Gateway(tempo)) {
            tempo.send(oldCheckout(), "X-Scope-OrgID", "shop");
            proxy.setTenant("shop");
            try (var _ = browser.visit(proxy.address("/ui/?tenant=marketing"))) {
                browser.see(".other-tenant", "shows the tenant shop. Its link asks for marketing");
                browser.see(".top .tenant", "shop");
                browser.see(".found", "web");

                browser.open(proxy.address("/ui/"));
                browser.see(".found", "web");
                assertThat(browser.count(".other-tenant")).isZero();
                proxy.setTenant("bank");
                browser.click("nav a", "Errors");
                browser.see(".top .tenant", "bank");
            }
        }
    }

    @Test
    void aProxyThatAsksForASignInGetsALinkToItsLogin(Browser browser, RunningTempo tempo) {
        // The page would poll for more spans of newer traces.
        long end = System.currentTimeMillis() / 1000 - 60;
        String page = "/ui/?start=%d&end=%d".formatted(end - 3600, end);
        try (Gateway proxy = new Gateway(tempo);
                var _ = browser.visit(proxy.address(page))) {
            List<Supplier<HttpResponse>> refusals =
                    List.of(
                            () -> HttpResponse.of(HttpStatus.UNAUTHORIZED),
                            () -> HttpResponse.ofRedirect("/login"));
            for (Supplier<HttpResponse> refusal : refusals) {
                browser.see(".found", "POST /checkout");
                browser.awaitIdle();
                proxy.respond("(?!.*\\.(js|css|svg)).*", refusal);
                browser.click("button.run", "Search");
                browser.see("dialog a", "Sign in again");
                browser.see(".found", "POST /checkout");

                proxy.heal();
                browser.click("dialog button", "Continue");
                await(() -> browser.count("dialog[open]") == 0);
            }
        }
        // Chromium logs a redirect as an error if the page cancels the request while it arrives.
        browser.checkLogs(ObjectArrays.concat(REFUSALS, "/login"));
    }
}
