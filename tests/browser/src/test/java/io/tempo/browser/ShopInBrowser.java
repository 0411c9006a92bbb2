package io.tempo.browser;

import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/**
 * Provides tests with a {@link Browser}, and a {@link RunningTempo} that has forty traces of the
 * shop from the last ten minutes. All test classes share them, so a test may add traces, but must
 * not expect that there are no others; browser storage is cleared between classes. Any page error
 * during a test fails it.
 */
final class ShopInBrowser implements ParameterResolver, BeforeAllCallback, AfterEachCallback {

    static final int TRACES = 40;

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return type == Browser.class || type == RunningTempo.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        Shared shared = shared(context);
        return parameter.getParameter().getType() == Browser.class ? shared.browser : shared.tempo;
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        Shared shared = shared(context);
        shared.browser.forget(shared.tempo.address(""));
    }

    @Override
    public void afterEach(ExtensionContext context) {
        Browser browser = shared(context).browser;
        // Pages keep polling for recent traces and the status.
        browser.open("about:blank");
        browser.checkLogs();
    }

    private static Shared shared(ExtensionContext context) {
        return context.getRoot()
                .getStore(Namespace.GLOBAL)
                .computeIfAbsent(Shared.class, key -> new Shared(), Shared.class);
    }

    /** Closed after the last test. */
    private static final class Shared implements AutoCloseable {

        private final Browser browser = Browser.start();
        private final Path data;
        private final RunningTempo tempo;

        Shared() {
            try {
                data = Files.createTempDirectory("shop");
                tempo = new RunningTempo(data);
                tempo.send(Shop.busy(TRACES, 600));
            } catch (Exception e) {
                browser.close();
                throw new AssertionError("the shop does not start", e);
            }
        }

        @Override
        public void close() throws IOException {
            browser.close();
            tempo.close();
            try (Stream<Path> files = Files.walk(data)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }
}
