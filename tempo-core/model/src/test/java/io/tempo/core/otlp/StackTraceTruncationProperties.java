package io.tempo.core.otlp;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.testing.Traces;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.util.List;
import java.util.Random;

class StackTraceTruncationProperties {

    /** The text as it is stored in an event, at the default limit. */
    private static String stored(String stack) throws Exception {
        TracesData.Builder request = TracesData.newBuilder();
        request.addResourceSpansBuilder()
                .addScopeSpansBuilder()
                .addSpansBuilder()
                .setTraceId(ByteString.copyFromUtf8("sixteen bytes id"))
                .setSpanId(Traces.spanId(1))
                .addEventsBuilder()
                .addAttributes(Traces.attribute("exception.stacktrace", stack));
        SpanBatch cut =
                AttributeTruncation.apply(
                        OtlpScanner.scan(request.build().toByteArray()), 2048, _ -> {});
        Span span =
                TracesData.parseFrom(cut.encode(0, 1))
                        .getResourceSpans(0)
                        .getScopeSpans(0)
                        .getSpans(0);
        return KeyValues.text(span.getEvents(0).getAttributesList(), "exception.stacktrace");
    }

    @Example
    void javaKeepsEachCauseWithItsInnermostFrame() throws Exception {
        String filters =
                "\tat org.example.web.FilterChain.doFilter(FilterChain.java:164)\n".repeat(80);
        String outer = "ServletException: request failed\n\tat Servlet.service(Servlet.java:1)\n";
        String root = "Caused by: SQLException: pool is empty\n\tat Pool.take(Pool.java:7)\n";

        assertThat(stored(outer + filters + root + filters))
                .startsWith(outer)
                .contains(root, "\t...\n");
    }

    @Example
    void aRootCauseWithAMessageOfManyLinesStays() throws Exception {
        String filters =
                "\tat org.example.web.FilterChain.doFilter(FilterChain.java:164)\n".repeat(80);
        String root = "Caused by: org.h2.JdbcSQLSyntaxErrorException: no column X in\n";
        String statement = "LEFT JOIN order_lines ON order_lines.order_id = orders.id\n".repeat(40);
        String frame = "\tat org.h2.Parser.parse(Parser.java:7)\n";
        String layer = "  File \"/lib/web.py\", line 10, in step\n    return self.next(scope)\n";
        String invalid = "pydantic.ValidationError: 90 validation errors for Order\n";
        String fields = "lines.0.quantity.of_the_product\n  Field required\n".repeat(90);

        assertThat(stored("ServletException: failed\n" + filters + root + statement + frame))
                .contains(root, frame);
        assertThat(
                        stored(
                                "Traceback (most recent call last):\n"
                                        + layer.repeat(60)
                                        + invalid
                                        + fields.repeat(2)))
                .contains(invalid);
    }

    @Example
    void pythonKeepsItsEnd() throws Exception {
        String layer =
                """
                  File "/lib/starlette/middleware.py", line 10, in step
                    return await self.next(scope)
                """;
        String end =
                """
                  File "/app/prices.py", line 3, in check
                    raise ValueError(text)
                ValueError: the price is negative\
                """;

        assertThat(stored("Traceback (most recent call last):\n" + layer.repeat(60) + end))
                .startsWith("Traceback")
                .endsWith(end);
    }

    @Example
    void aLongMessageLeavesRoomForItsFrames() throws Exception {
        assertThat(stored("Error: " + "é".repeat(5_000) + "\n    at parse (/app/body.js:8:11)\n"))
                .contains("éé...\n    at parse (/app/body.js:8:11)");
    }

    @Property(tries = 500)
    void anyTextFitsTheLimitAndStaysValid(@ForAll long seed) {
        Random random = new Random(seed);
        List<String> parts =
                List.of("\n", "\n\tat ", "\r\n  ", "Caused by: ", "é", "😀", "x".repeat(40), "#1 ");
        int maxBytes = 256 + random.nextInt(1_000);
        StringBuilder text = new StringBuilder();
        while (text.length() <= 3 * maxBytes) {
            text.append(
                    parts.get(random.nextInt(parts.size()))
                            .repeat(1 + random.nextInt(random.nextInt(30) == 0 ? 99 : 2)));
        }
        byte[] bytes = ("before" + text).getBytes(UTF_8);

        byte[] cut = StackTraceTruncation.apply(bytes, 6, bytes.length - 6, maxBytes);

        assertThat(cut.length).isBetween(1, maxBytes);
        assertThat(ByteString.copyFrom(cut).isValidUtf8()).isTrue();
    }
}
