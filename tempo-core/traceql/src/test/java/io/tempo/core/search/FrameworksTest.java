package io.tempo.core.search;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.Resources;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.cause.TraceDetails;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.otlp.OtlpJson;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.core.testing.Traces;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The same faults as different frameworks record them; {@code frameworks/README.md} describes the
 * recordings.
 */
class FrameworksTest {

    private static final List<String> FRAMEWORKS =
            List.of(
                    "browser", "express", "fastapi", "fastify", "grpc", "nestjs", "nextjs",
                    "spring");

    private static final String QUERY = "back SELECT .*(no such table|not found).*";
    private static final String WAITING = "front .* waiting for back SELECT .*";

    /** By fault, or by framework and fault: the outcome, then a line for each kind of error. */
    private static final Map<String, String> RIGHT =
            Map.ofEntries(
                    Map.entry("thrown", "FAILED\n" + QUERY),
                    Map.entry("gateway", "FAILED\n" + QUERY),
                    Map.entry("bug", "FAILED\nback .*stock is negative"),
                    Map.entry("retry", "HANDLED\n" + QUERY),
                    Map.entry("fallback", "HANDLED\n" + QUERY),
                    Map.entry("own", "FAILED\nfront .*price is missing\n" + QUERY),
                    Map.entry("timeout", "FAILED\n" + WAITING),
                    Map.entry("late", "FAILED\n" + WAITING),
                    Map.entry("refusal", "REFUSED\nback .*(429|rate limit).*"),
                    Map.entry("consumer", "FAILED\nback bills process: invalid currency"),
                    Map.entry("redelivery", "HANDLED\n" + QUERY),
                    Map.entry("poll", "FAILED\n" + QUERY),

                    // The web SDK records only the status code 0 for a call that the page aborts,
                    // and the click has ended long before.
                    Map.entry("browser timeout", "UNDECIDED\n" + WAITING));

    static List<Arguments> recordings() throws IOException {
        List<Arguments> all = new ArrayList<>();
        for (String framework : FRAMEWORKS) {
            for (String line :
                    Resources.readLines(
                            Resources.getResource("frameworks/" + framework + ".jsonl"), UTF_8)) {
                all.add(
                        Arguments.of(
                                framework,
                                line.replaceFirst("\\{\"fault\":\"(\\w+).*", "$1"),
                                line));
            }
        }
        return all;
    }

    @ParameterizedTest(name = "{0} {1}")
    @MethodSource("recordings")
    void namesTheOutcomeAndEachErrorOnce(String framework, String fault, String json)
            throws Exception {
        SpanTable table = new SpanTable(Traces.columns(OtlpJson.toProtobuf(json.getBytes(UTF_8))));
        TraceDetails details = TraceDetails.of(table, 0, DetailsHint.CAUSE);
        String errors =
                Stream.concat(details.cause().stream(), details.otherErrors().stream())
                        .map(FrameworksTest::line)
                        .distinct()
                        .collect(Collectors.joining("\n"));
        assertThat(details.outcome() + "\n" + errors)
                .matches(RIGHT.getOrDefault(framework + " " + fault, RIGHT.get(fault)));
    }

    private static String line(TraceCause error) {
        return "%s %s: %s%s"
                .formatted(
                        error.getServiceName(),
                        error.getName(),
                        error.getMessage().replace('\n', ' '),
                        error.getWaitingFor().isEmpty()
                                ? ""
                                : " waiting for " + error.getWaitingFor());
    }
}
