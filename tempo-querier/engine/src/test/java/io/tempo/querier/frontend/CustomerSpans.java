package io.tempo.querier.frontend;

import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.testing.TestSpans;

import java.math.BigInteger;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Enough spans for value lists, with attributes that have too many values for the flat table. */
public final class CustomerSpans {
    /** When the first trace starts, in unix nanoseconds. All start within a minute. */
    public static final long START = RandomBlocks.START;

    private static final int TRACES = 7000;
    private static final int SPANS_PER_TRACE = 9;
    private static final int CUSTOMERS = 50;

    private CustomerSpans() {}

    /** Each trace has one customer and a log record of another. Most other values are unique. */
    public static SpanColumns of(Random random) {
        TestSpans out = new TestSpans();
        for (int trace = 1; trace <= TRACES; trace++) {
            long id = random.nextLong();
            long customer = random.nextInt(CUSTOMERS);
            for (int span = 1; span <= SPANS_PER_TRACE; span++) {
                boolean isRecord = span == SPANS_PER_TRACE;
                long unique = (long) SPANS_PER_TRACE * trace + span + CUSTOMERS;
                long host = span == 1 ? customer : isRecord ? random.nextInt(CUSTOMERS) : unique;
                out.resource(Map.of("host", "h" + host));
                out.begin(id, span, span - 1L)
                        .time(START + 1 + trace * 1_000_000L, random.nextInt(10));
                if (isRecord) {
                    out.name(LogRecordSpans.SPAN_NAME)
                            .status(LogRecordSpans.STATUS, "")
                            .event(0, "exception", Map.of("exception.type", "Timeout"));
                } else {
                    List<Object> forms =
                            List.of(
                                    "c" + customer,
                                    customer,
                                    (double) customer,
                                    List.of("c" + customer, "all"),
                                    List.of(customer, -1L));
                    out.name(random.nextInt(500) == 0 ? "rare" : "call")
                            .attribute(
                                    "customer",
                                    span % 4 == 2
                                            ? forms.get(random.nextInt(forms.size()))
                                            : unique);
                }
                if (span == 1) {
                    // Lists may take only a share of the block.
                    out.attribute("token", new BigInteger(3200, random).toString(32));
                }
                out.end();
            }
        }
        return out.columns();
    }

    /** Equalities whose values have lists. */
    public static List<String> conditions(Random random) {
        String customer = Integer.toString(random.nextInt(CUSTOMERS));
        return List.of(
                        "span.customer = `c#`",
                        "span.customer = #",
                        ".customer = #.0",
                        "resource.host = `h#`")
                .stream()
                .map(condition -> condition.replace("#", customer))
                .toList();
    }
}
