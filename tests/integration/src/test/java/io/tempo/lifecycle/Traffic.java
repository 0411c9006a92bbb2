package io.tempo.lifecycle;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;

/** Generates traces, and adds them to the oracle as not sent yet. */
final class Traffic {

    /** Matches each {@link ModelSpan#value}. */
    static final Pattern VALUE = Pattern.compile("v[0-9a-f]{16}");

    private static final List<String> ROUTES = List.of("GET /cart", "GET /item", "GET /health");
    private static final HexFormat HEX = HexFormat.of();

    private final Oracle oracle;

    /** A redaction by query retires its user or service, so that later traces do not match. */
    private int generation;

    private long drawn;

    Traffic(Oracle oracle) {
        this.oracle = oracle;
    }

    String email() {
        return "user-" + generation + "@example.com";
    }

    /** A service that sends only log records. */
    String loggingService() {
        return "billing-" + generation;
    }

    void retireNames() {
        generation++;
    }

    private ModelTrace trace(String tenant, Random random) {
        String id = HEX.toHexDigits(unique(random) | 1L << 63) + HEX.toHexDigits(unique(random));
        ModelTrace trace = new ModelTrace(tenant, id);
        oracle.add(trace);
        return trace;
    }

    private String value(Random random) {
        return "v" + HEX.toHexDigits(unique(random));
    }

    /** Two events can have the same seed. */
    private long unique(Random random) {
        return random.nextLong() + ++drawn * 0x9e3779b97f4a7c15L;
    }

    /** A request with up to three calls. No two traces start in the same nanosecond. */
    ModelTrace request(String tenant, Instant start, Random random) {
        ModelTrace trace = trace(tenant, random);
        Instant unique = start.plusNanos(oracle.traces(tenant).size());
        String route = ROUTES.get(random.nextInt(ROUTES.size()));
        ModelSpan root = new ModelSpan(trace, null, "web", route, unique, value(random));
        root.attributes.put("plan", random.nextBoolean() ? "gold" : "free");
        if (random.nextInt(5) == 0) {
            root.attributes.put("email", email());
        }
        for (int calls = random.nextInt(4); calls > 0; calls--) {
            ModelSpan parent = trace.spans.get(random.nextInt(trace.spans.size()));
            String service = random.nextBoolean() ? "cart" : "stock";
            Instant later = unique.plusMillis(trace.spans.size());
            ModelSpan call = new ModelSpan(trace, parent, service, "load", later, value(random));
            call.isError = random.nextInt(8) == 0;
        }
        return trace;
    }

    /** The spans of several requests. */
    List<ModelSpan> requests(String tenant, Instant start, int count, Random random) {
        List<ModelSpan> spans = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            spans.addAll(request(tenant, start, random).spans);
        }
        return spans;
    }

    /** An exception that another service has logged with the trace context of a span. */
    ModelSpan logRecord(ModelSpan span, Random random) {
        ModelSpan record =
                new ModelSpan(span.trace, span, loggingService(), "log", span.start, value(random));
        record.isLogRecord = true;
        return record;
    }

    /** A trace of one span from a device, whose clock and delay can be anything. */
    ModelSpan tap(String tenant, Instant start, Random random) {
        Instant unique = start.plusNanos(oracle.traces(tenant).size());
        return new ModelSpan(trace(tenant, random), null, "phone", "tap", unique, value(random));
    }

    /** A call of a request that comes any time later. */
    ModelSpan laterCall(ModelTrace trace, Instant start, Random random) {
        trace.isScattered = true;
        return new ModelSpan(trace, trace.root(), "cart", "load", start, value(random));
    }

    /** A child of a {@link #tap} that comes any time later. */
    ModelSpan sync(ModelSpan tap, Random random) {
        tap.trace.isScattered = true;
        return new ModelSpan(
                tap.trace, tap, "phone", "sync", tap.start.plusMillis(1), value(random));
    }
}
