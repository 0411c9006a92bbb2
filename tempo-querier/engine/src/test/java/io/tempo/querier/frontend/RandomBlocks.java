package io.tempo.querier.frontend;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.common.v1.KeyValueList;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.testing.TestSpans;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * Random spans for blocks, and random queries that often match only a few of them. Traces may be
 * split between blocks, and some spans start days before the rest of their block.
 */
final class RandomBlocks {
    static final long SECOND = 1_000_000_000L;
    static final long DAY = 86_400 * SECOND;
    static final long START = 20_000 * DAY;
    static final int DAYS = 3;
    static final int TRACES = 3000;

    private static final List<String> SCOPES =
            List.of("span.", "span.", "resource.", ".", "event.", "link.", "instrumentation.");
    private static final List<String> KEYS = List.of("x", "y", "id", "n", "http.status_code");
    private static final List<String> OPERATORS =
            List.of("=", "=", "=", "=", "!=", "<", "<=", ">", ">=");
    private static final List<String> RELATIONS =
            List.of("&&", "||", ">", ">>", "<", "~", "!>", "!>>", "!~", "&>", "&<<");
    private static final List<Object> SPECIAL =
            List.of(-0.0, 0L, Double.NaN, 1L << 53, (1L << 53) + 1, 0x1p53, "", "äö\n", true);

    private final Random random;
    private final boolean splitsTraces;
    private final List<Long> times = new ArrayList<>();

    /** Values that spans have, as the field and the value. */
    private final List<Map.Entry<String, Object>> written = new ArrayList<>();

    RandomBlocks(Random random) {
        this.random = random;
        this.splitsTraces = random.nextBoolean();
    }

    /** The lower half of a trace id, which a block may have. */
    long traceId() {
        return firstTrace(random.nextInt(times.size())) + random.nextInt(80);
    }

    private long firstTrace(int block) {
        return 1 + (splitsTraces ? 0 : (long) block * TRACES);
    }

    /** A large block has more values of {@code id} and {@code n} than a summary lists. */
    SpanColumns spans(boolean large) {
        TestSpans out = new TestSpans();
        // Searches assemble the fragments of a trace only if they are within an hour.
        long time =
                splitsTraces
                        ? START + DAY - random.nextLong(1800 * SECOND)
                        : START + random.nextLong(DAYS * DAY);
        long firstTrace = firstTrace(times.size());
        times.add(time);
        boolean hasLateSpans = random.nextInt(3) == 0;
        boolean hasMaps = random.nextInt(3) == 0;
        for (int traces = large ? 600 : 1 + random.nextInt(25); traces > 0; traces--) {
            long trace = firstTrace + random.nextInt(large ? TRACES : 80);
            Map<String, Object> resource = attributes("resource.", hasMaps);
            resource.put("service.name", "service" + rare());
            out.resource(resource);
            out.scope("scope" + rare(), "v" + rare(), attributes("instrumentation.", hasMaps));
            long root = 1L + random.nextInt(5);
            for (long id = root, last = root + random.nextInt(4); id <= last; id++) {
                long start = time + random.nextLong(600 * SECOND);
                if (hasLateSpans && random.nextInt(20) == 0) {
                    start -= random.nextLong(2 * DAY);
                }
                out.begin(trace, id, id - 1)
                        .name("name" + rare())
                        .kind(rare() % 6)
                        .status(rare() % 3, rare() < 4 ? "" : "message" + rare())
                        .time(start, rare() * SECOND + random.nextInt(2));
                Map<String, Object> own = attributes("span.", hasMaps);
                if (large) {
                    put(own, "span.", "id", "id" + random.nextInt(100_000));
                    long number = random.nextInt(100_000);
                    put(own, "span.", "n", random.nextBoolean() ? (Object) number : number / 2.0);
                }
                own.forEach(out::attribute);
                if (random.nextInt(8) == 0) {
                    out.event(1, "event" + rare(), attributes("event.", hasMaps));
                }
                if (random.nextInt(8) == 0) {
                    out.link(new byte[16], new byte[8], attributes("link.", hasMaps));
                }
                out.end();
            }
        }
        return out.columns();
    }

    /** Each number is half as frequent as the one before. */
    private int rare() {
        return Long.numberOfTrailingZeros(random.nextLong());
    }

    private Map<String, Object> attributes(String scope, boolean hasMaps) {
        Map<String, Object> attributes = new LinkedHashMap<>();
        while (random.nextInt(3) == 0) {
            String key = random.nextInt(5) == 0 ? "key" + rare() : pick(KEYS);
            put(attributes, scope, key, value(hasMaps));
        }
        return attributes;
    }

    private void put(Map<String, Object> attributes, String scope, String key, Object value) {
        attributes.put(key, value);
        if (!(value instanceof byte[]) && !value.equals(List.of())) {
            written.add(Map.entry(scope + key, value instanceof List<?> l ? pick(l) : value));
        }
    }

    private Object value(boolean hasMaps) {
        return switch (random.nextInt(hasMaps ? 10 : 9)) {
            case 0, 1 -> "text" + rare();
            case 2 -> (Object) (long) rare();
            case 3 -> (Object) (rare() / 2.0);
            case 4 -> (Object) random.nextBoolean();
            case 5 -> pick(SPECIAL);
            case 6 -> List.of("text" + rare(), "element" + rare());
            case 7 -> List.of((long) rare(), 100L + rare());
            case 8 -> random.nextBoolean() ? List.of() : List.of(0.5, (double) rare());
            default ->
                    AnyValue.newBuilder()
                            .setKvlistValue(
                                    KeyValueList.newBuilder()
                                            .addValues(
                                                    KeyValue.newBuilder().setKey("text" + rare())))
                            .build()
                            .toByteArray();
        };
    }

    /** Start and end of a window: all data, or with an edge in or near a block. */
    long[] window() {
        if (random.nextInt(3) == 0) {
            return new long[] {START - 3 * DAY, START + (DAYS + 1) * DAY};
        }
        long edge = (pick(times) / SECOND + random.nextInt(-100, 700)) * SECOND;
        long length = (1 + random.nextInt(2 * 86_400)) * SECOND;
        return random.nextBoolean()
                ? new long[] {edge, edge + length}
                : new long[] {edge - length, edge};
    }

    /** A query for spans, without hints. */
    String search() {
        return switch (random.nextInt(8)) {
            case 0, 1 -> filter() + ' ' + pick(RELATIONS) + ' ' + filter();
            case 2 -> filter() + " | " + filter();
            case 3 -> filter() + " | count() > 1";
            default -> filter();
        };
    }

    /** A metrics query whose values do not depend on the order in which they are added up. */
    String metrics() {
        List<String> ofRollups =
                List.of(
                        "{ nestedSetParent < 0 }",
                        "{ status != error && resource.service.name != nil }",
                        "{ kind = server || name != \"\" }");
        String ofParents =
                pick(
                        List.of(
                                "{ name != \"name1\" } > ",
                                "{ resource.service.name = \"service0\" } > "));
        String query =
                (random.nextInt(4) == 0 ? ofParents : "")
                        + (random.nextBoolean() ? filter() : pick(ofRollups))
                        + pick(
                                List.of(
                                        " | rate()",
                                        " | count_over_time() by (name)",
                                        " | rate() by (resource.service.name, status)",
                                        " | max_over_time(duration)",
                                        " | quantile_over_time(duration, .9) by (kind)",
                                        " | histogram_over_time(duration)"));
        return random.nextInt(6) == 0 ? "(" + query + ") + (" + filter() + " | rate())" : query;
    }

    String filter() {
        return random.nextInt(8) == 0 ? "{}" : "{ " + expression(2) + " }";
    }

    String field() {
        return random.nextInt(4) == 0
                ? pick(
                        List.of(
                                "name",
                                "status",
                                "duration",
                                "rootName",
                                "rootServiceName",
                                "statusMessage",
                                "span:outcome",
                                "event:name",
                                "instrumentation:version",
                                "resource.service.name"))
                : attribute();
    }

    private String attribute() {
        return pick(SCOPES) + (random.nextInt(4) == 0 ? "key" + rare() : pick(KEYS));
    }

    private String expression(int depth) {
        return switch (random.nextInt(depth == 0 ? 1 : 8)) {
            case 1 -> "(" + expression(depth - 1) + " && " + expression(depth - 1) + ")";
            case 2 -> "(" + expression(depth - 1) + " || " + expression(depth - 1) + ")";
            case 3 -> random.nextInt(3) == 0 ? "!(" + expression(depth - 1) + ")" : condition();
            default -> condition();
        };
    }

    private String condition() {
        int number = random.nextInt(10);
        String operator = " " + pick(OPERATORS) + " ";
        return switch (random.nextInt(20)) {
            case 0 -> attribute() + pick(List.of(" = nil", " != nil"));
            case 1 -> attribute() + pick(List.of(" =~ ", " !~ ")) + "\".*t" + number + ".*\"";
            case 2 -> pick(List.of("duration", "traceDuration")) + operator + number + "s";
            case 3 -> pick(List.of("status = error", "status = ok", "kind = consumer"));
            case 4 -> pick(List.of("name", "rootName")) + operator + "\"name" + number + '"';
            case 5 -> "trace:id = \"" + Long.toHexString(traceId()) + '"';
            case 6 -> "event:name" + operator + "\"event" + number + '"';
            case 7 -> "resource.service.name" + operator + "\"service" + number + '"';
            case 8 -> attribute() + operator + literal(pick(SPECIAL));
            case 9 -> pick(List.of("span.x", "!span.x", "1 / span.n > 0", "span.x = span.y"));
            case 10 ->
                    "words(\""
                            + pick(List.of("ext", "NAME", "error ", "element", "10", "name1 "))
                            + number
                            + "\")";
            case 11 -> number + operator + pick(List.of("parent.span.n", ".n", "span.x"));
            default -> {
                Map.Entry<String, Object> known =
                        written.isEmpty() ? Map.entry("span.x", 1L) : pick(written);
                String field =
                        random.nextInt(4) == 0
                                ? known.getKey().substring(known.getKey().indexOf('.'))
                                : known.getKey();
                yield field
                        + (known.getValue() instanceof Boolean ? " = " : operator)
                        + literal(known.getValue());
            }
        };
    }

    /** A whole number is written as an integer or as a float, whichever it was. */
    private String literal(Object value) {
        return switch (value) {
            case String text -> '"' + text.replace("\n", "\\n") + '"';
            case Long whole -> whole + (random.nextBoolean() ? "" : ".0");
            case Double number when number.isNaN() -> "0.25";
            case Double number when number == Math.rint(number) -> literal(number.longValue());
            default -> value.toString();
        };
    }

    private <T> T pick(List<T> list) {
        return list.get(random.nextInt(list.size()));
    }
}
