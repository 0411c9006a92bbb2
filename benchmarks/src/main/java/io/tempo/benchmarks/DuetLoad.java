package io.tempo.benchmarks;

import static io.tempo.benchmarks.MarketplaceQueries.STEP;
import static io.tempo.benchmarks.MarketplaceQueries.require;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.InvalidProtocolBufferException;

import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.benchmarks.MarketplaceQueries.Question;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** The spans that {@link DuetBenchmark} sends to a tenant, and the checked queries about them. */
abstract sealed class DuetLoad {

    private final String tenant;
    final long first;
    final int seconds;
    final int rate;

    /** The kind of spans. */
    enum Shape {
        /** The {@link MarketplaceTraffic}: about 355 bytes. */
        NARROW,
        /** The {@link FleetTraffic}: about 1 kB. */
        WIDE
    }

    /** A time range in Unix seconds. */
    record Range(long start, long end) {}

    private DuetLoad(String tenant, long first, int seconds, int rate) {
        this.tenant = tenant;
        this.first = first;
        this.seconds = seconds;
        this.rate = rate;
    }

    /**
     * Spans at a rate per second.
     *
     * @param first unix seconds; like {@code seconds}, a multiple of {@link
     *     MarketplaceQueries#STEP}
     */
    static DuetLoad of(Shape shape, String tenant, long first, int seconds, int rate) {
        return switch (shape) {
            case NARROW -> new Narrow(tenant, first, seconds, rate);
            case WIDE -> new Wide(tenant, first, seconds, rate);
        };
    }

    String tenant() {
        return tenant;
    }

    /** Different ranges, so that no round of queries is answered from a cache; longest first. */
    List<Range> ranges() {
        return ranges(first, seconds);
    }

    static List<Range> ranges(long first, int seconds) {
        List<Range> ranges = new ArrayList<>();
        for (int length = seconds; length >= seconds / 2; length -= STEP) {
            for (long start = first; start + length <= first + seconds; start += STEP) {
                ranges.add(new Range(start, start + length));
            }
        }
        return ranges;
    }

    /** Generates the same requests at each call. Thread-safe. */
    abstract Iterator<FleetTraffic.Request> requests();

    /** One round of queries, for the time after the requests were sent. */
    abstract List<Question> questions(Range range);

    /** Fails if two servers disagree in a way that the question's own check cannot see. */
    abstract void compare(Question question, JsonNode one, JsonNode other) throws IOException;

    /**
     * The {@link MarketplaceTraffic}, with an incident in the last third. It knows the right
     * results.
     */
    private static final class Narrow extends DuetLoad {
        private volatile MarketplaceTraffic sent;

        Narrow(String tenant, long first, int seconds, int rate) {
            super(tenant, first, seconds, rate);
        }

        @Override
        Iterator<FleetTraffic.Request> requests() {
            MarketplaceTraffic market =
                    new MarketplaceTraffic(
                            first,
                            rate,
                            new MarketplaceFaultOptions(),
                            second -> 3 * second >= 2L * seconds);
            sent = market;
            return Stream.concat(
                            Stream.generate(market::advance)
                                    .limit((long) seconds * MarketplaceTraffic.TICKS_PER_SECOND),
                            Stream.of(market).map(MarketplaceTraffic::finish))
                    .flatMap(List::stream)
                    .iterator();
        }

        @Override
        List<Question> questions(Range range) {
            List<Question> questions =
                    new ArrayList<>(
                            new MarketplaceQueries(
                                            sent.truth(MarketplaceFilter.NONE),
                                            range.start,
                                            range.end)
                                    .all());
            for (MarketplaceFilter filter : MarketplaceFilter.values()) {
                for (String path :
                        List.of("/api/requests", "/api/errors", "/api/changes", "/api/map")) {
                    // The baseline of a comparison is the time before its range.
                    long start =
                            path.equals("/api/changes")
                                    ? (range.start + range.end) / 2
                                    : range.start;
                    String uri =
                            path
                                    + "?"
                                    + BenchmarkApiClient.question(filter.query, start, range.end);
                    questions.add(
                            new Question(
                                    path + " with " + filter.label,
                                    uri,
                                    response ->
                                            new PageResultChecker(sent, filter)
                                                    .check(URI.create(uri), response)));
                }
            }
            return questions;
        }

        @Override
        void compare(Question question, JsonNode one, JsonNode other) {
            // Each response was compared with what was sent.
        }
    }

    /** The {@link FleetTraffic}. The servers must find something, and equally many results. */
    private static final class Wide extends DuetLoad {
        private final InvestigationQueries investigation;

        /** Where the results of each query are, by its name. */
        private final Map<String, String> resultPointers = new HashMap<>();

        Wide(String tenant, long first, int seconds, int rate) {
            super(tenant, first, seconds, rate);
            Span span = firstSpan(requests().next());
            String traceId = HexFormat.of().formatHex(span.getTraceId().toByteArray());
            String userId = span.getAttributes(0).getValue().getStringValue();
            investigation = new InvestigationQueries(traceId, userId);
        }

        private static Span firstSpan(FleetTraffic.Request request) {
            try {
                return TracesData.parseFrom(request.body())
                        .getResourceSpans(0)
                        .getScopeSpans(0)
                        .getSpans(0);
            } catch (InvalidProtocolBufferException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        Iterator<FleetTraffic.Request> requests() {
            FleetTraffic fleet =
                    new FleetTraffic(
                            1,
                            (long) rate * seconds,
                            Instant.ofEpochSecond(first),
                            Duration.ofSeconds(seconds),
                            Duration.ofSeconds(5));
            return Stream.generate(fleet::next).takeWhile(Objects::nonNull).iterator();
        }

        @Override
        List<Question> questions(Range range) {
            List<Question> questions = new ArrayList<>();
            for (TimeRangeQuery question :
                    investigation.questions(Math.max(64, range.end - range.start))) {
                resultPointers.put(question.name(), question.results());
                // A search for a rare value may rightly find nothing in so few spans.
                boolean findsSome = question.findsSome() && !question.results().equals("/traces");
                boolean isLookup = question.path().startsWith("/api/v2/traces/");
                questions.add(
                        new Question(
                                question.name(),
                                isLookup
                                        ? question.path()
                                        : InvestigationQueries.uri(
                                                question, range.start, range.end),
                                response ->
                                        require(
                                                !findsSome
                                                        || !response.at(question.results())
                                                                .isEmpty(),
                                                "no results")));
            }
            return questions;
        }

        @Override
        void compare(Question question, JsonNode one, JsonNode other) throws IOException {
            String results = resultPointers.get(question.name());
            // Findings and the values of compare() come from samples.
            if (results.equals("/findings") || question.uri().contains("compare%28")) {
                return;
            }
            int found = count(one, results);
            if (found != count(other, results)) {
                throw new IOException(
                        "%s: the old jar has %d results, the new one %d, for %s"
                                .formatted(
                                        question.name(),
                                        found,
                                        count(other, results),
                                        question.uri()));
            }
        }

        private static int count(JsonNode response, String results) {
            return results.startsWith("/trace/")
                    ? response.findValues("spanId").size()
                    : response.at(results).size();
        }
    }
}
