package io.tempo.browser;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Benchmarks the view of a large trace. Not a test, and run by name: {@code docs/benchmarks.md} has
 * the command.
 */
class LargeTraceSpeed {

    private static final int SPANS = Integer.getInteger("spans", 100_000);
    private static final int ROUNDS = 5;
    private static final int PER_REQUEST = 10_000;
    private static final String[] SERVICES = {"orders", "orders-db", "customers", "bucket"};

    /** Records when the first rows appear. */
    private static final String WATCH =
            """
            new MutationObserver((changes, watcher) => {
              if (document.querySelector('.row')) {
                performance.mark('rows');
                watcher.disconnect();
              }
            }).observe(document, {childList: true, subtree: true})
            """;

    private static final String FIRST_ROWS =
            "arguments[0]([performance.getEntriesByName('rows')[0].startTime])";

    /** Scrolls at 12,000 pixels a second; returns the script time of each frame, shortest first. */
    private static final String SCROLL =
            """
            const spans = document.querySelector('.waterfall');
            const times = [];
            let began = 0;
            addEventListener('scroll', () => (began = performance.now()), true);
            const frame = () => {
              times.push(performance.now() - began);
              if (times.length === 100) {
                arguments[0](times.sort((a, b) => a - b));
              } else {
                spans.scrollTop += 200;
                requestAnimationFrame(frame);
              }
            };
            spans.scrollTop += 200;
            requestAnimationFrame(frame);
            """;

    /** Searches for a text and waits until the number of matches is shown. */
    private static final String FIND =
            """
            const field = document.querySelector('#find');
            field.value = 'customers';
            const began = performance.now();
            new MutationObserver(() => {
              if (document.querySelector('.find [role=status]')?.textContent.includes('match')) {
                arguments[0]([performance.now() - began]);
              }
            }).observe(document.querySelector('.find'), {childList: true, subtree: true, characterData: true});
            field.dispatchEvent(new Event('change', {bubbles: true}));
            """;

    @Test
    void measure(@TempDir Path data) throws Exception {
        String limits = "overrides: {defaults: {global: {max_bytes_per_trace: 0}}}";
        try (Browser browser = Browser.start();
                RunningTempo tempo = new RunningTempo(data, limits)) {
            long start = System.currentTimeMillis() * 1_000_000 - 60_000_000_000L;
            for (int first = 0; first < SPANS; first += PER_REQUEST) {
                tempo.send(spans(first, Math.min(SPANS, first + PER_REQUEST), start));
            }
            browser.runFirst(WATCH);
            for (int round = 0; round < ROUNDS; round++) {
                browser.open(tempo.address("/ui/?p=trace&id=1"));
                browser.see(".row", "");
                double rows = browser.measure(FIRST_ROWS)[0];
                double[] frames = browser.measure(SCROLL);
                double found = browser.measure(FIND)[0];
                System.out.printf(
                        "%,d spans: first rows after %.0f ms, %.1f ms of script a frame (95%%),"
                                + " found after %.0f ms, %d MB%n",
                        SPANS, rows, frames[frames.length * 95 / 100], found, pageMemory() >> 20);
            }
        }
    }

    /** Bytes of the largest renderer process, without shared memory; Linux only. */
    private static long pageMemory() {
        return ProcessHandle.current()
                .descendants()
                .mapToLong(LargeTraceSpeed::ownMemory)
                .max()
                .orElse(0);
    }

    private static long ownMemory(ProcessHandle process) {
        Path about = Path.of("/proc/" + process.pid());
        try (Stream<String> lines = Files.lines(about.resolve("status"))) {
            if (!Files.readString(about.resolve("cmdline")).contains("--type=renderer")) {
                return 0;
            }
            return lines.filter(line -> line.startsWith("RssAnon:"))
                    .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10)
                    .findFirst()
                    .orElse(0);
        } catch (IOException e) {
            return 0; // the process has exited
        }
    }

    /** Some spans of one trace: a root, and calls that call three services each. */
    private static ExportTraceServiceRequest spans(int from, int to, long start) {
        ScopeSpans.Builder[] services = new ScopeSpans.Builder[SERVICES.length];
        ExportTraceServiceRequest.Builder request = ExportTraceServiceRequest.newBuilder();
        for (int s = 0; s < SERVICES.length; s++) {
            var resource = request.addResourceSpansBuilder();
            resource.getResourceBuilder().addAttributes(Shop.text("service.name", SERVICES[s]));
            services[s] = resource.addScopeSpansBuilder();
        }
        for (int i = from; i < to; i++) {
            int service = i % SERVICES.length;
            long begin = start + i * 50_000L;
            Span.Builder span =
                    services[service]
                            .addSpansBuilder()
                            .setTraceId(id(0).concat(id(1)))
                            .setSpanId(id(i + 1))
                            .setName(SERVICES[service] + " call " + i % 16)
                            .setStartTimeUnixNano(begin)
                            .setEndTimeUnixNano(i == 0 ? start + SPANS * 50_000L : begin + 180_000);
            if (i > 0) {
                span.setParentSpanId(id(service == 0 ? 1 : i - service + 1));
            }
        }
        return request.build();
    }

    private static ByteString id(long number) {
        return ByteString.copyFrom(ByteBuffer.allocate(8).putLong(number).flip());
    }
}
