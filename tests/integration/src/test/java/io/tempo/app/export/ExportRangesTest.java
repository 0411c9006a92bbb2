package io.tempo.app.export;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Range;

import io.tempo.app.Outcome;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.terminal.CommandWarnings;
import io.tempo.core.json.Json;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Seeds;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.TraceQl;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * For random traces in fragments up to an hour apart, and random adjacent time ranges: an export
 * has exactly the matching traces that start in its range, whole, from a server and from storage.
 */
@FullSuite
class ExportRangesTest {

    private static final long MINUTE = Duration.ofMinutes(1).toNanos();
    private static final int TRACES = 150;
    private static final int CUTS = 4;

    private static final Map<String, Predicate<List<Fragment>>> QUERIES =
            new TreeMap<>(
                    Map.of(
                            "{ }",
                            _ -> true,
                            "{ status = error }",
                            trace -> trace.stream().anyMatch(Fragment::failed),
                            "{ name = `root` } >> { status = error } with (order=`duration`)",
                            trace -> trace.stream().skip(1).anyMatch(Fragment::failed)));

    private final Random random = new Random(Seeds.ofRun());
    private final Instant origin =
            Instant.now().minus(3, ChronoUnit.DAYS).truncatedTo(ChronoUnit.DAYS);

    @TempDir private Path folder;

    /** One span, which starts so many nanoseconds after the origin. */
    private record Fragment(long trace, long span, long offset, boolean failed) {}

    @Test
    void adjacentRangesNeitherOverlapNorLeaveAGap() throws Exception {
        List<List<Fragment>> traces = new ArrayList<>();
        for (int id = 1; id <= TRACES; id++) {
            traces.add(anyTrace(id));
        }
        store(traces);
        SortedSet<Long> cuts = new TreeSet<>(List.of(0L, 600 * MINUTE));
        for (int cut = 0; cut < CUTS; cut++) {
            // At the start of a trace, just after it, or at the whole second before it.
            long start = traces.get(random.nextInt(TRACES)).getFirst().offset();
            cuts.add(List.of(start, start + 1, start - start % 1_000_000_000).get(cut % 3));
        }
        String yaml = "overrides: {defaults: {compaction: {compaction_disabled: true}}}";
        try (TestTempo tempo = TestTempo.start(folder, yaml)) {
            String url = "http://localhost:" + tempo.httpPort();
            List<Long> bounds = List.copyOf(cuts);
            for (int i = 1; i < bounds.size(); i++) {
                for (String query : QUERIES.keySet()) {
                    check(traces, query, Range.closedOpen(bounds.get(i - 1), bounds.get(i)), url);
                }
            }
        }
    }

    private List<Fragment> anyTrace(long id) {
        List<Fragment> trace = new ArrayList<>();
        long offset = random.nextLong(600 * MINUTE);
        int fragments = 1 + random.nextInt(random.nextInt(4) == 0 ? 9 : 3);
        for (int span = 1; span <= fragments; span++) {
            trace.add(new Fragment(id, span, offset, span == fragments && random.nextBoolean()));
            offset += random.nextBoolean() ? 60 * MINUTE : 1 + random.nextLong(60 * MINUTE);
        }
        return trace;
    }

    /** Writes a block for each quarter of an hour. */
    private void store(List<List<Fragment>> traces) throws IOException {
        Map<Long, TestSpans> blocks = new TreeMap<>();
        long originNanos = Instant.EPOCH.until(origin, ChronoUnit.NANOS);
        for (Fragment one : traces.stream().flatMap(List::stream).toList()) {
            blocks.computeIfAbsent(one.offset() / (15 * MINUTE), _ -> new TestSpans())
                    .begin(one.trace(), one.span(), one.span() - 1)
                    .name(one.span() == 1 ? "root" : "step")
                    .time(originNanos + one.offset(), 1_000_000)
                    .status(one.failed() ? 2 : 0, "")
                    .end();
        }
        for (TestSpans block : blocks.values()) {
            StoredSpans.write(block, folder.resolve("blocks"));
        }
    }

    private void check(List<List<Fragment>> traces, String query, Range<Long> offsets, String url)
            throws Exception {
        List<String> expected =
                traces.stream()
                        .filter(trace -> offsets.contains(trace.getFirst().offset()))
                        .filter(QUERIES.get(query))
                        .flatMap(List::stream)
                        .map(one -> "%032x %016x".formatted(one.trace(), one.span()))
                        .toList();
        Instant start = origin.plusNanos(offsets.lowerEndpoint());
        Instant end = origin.plusNanos(offsets.upperEndpoint());
        String what = "%s from %s to %s, seed %d".formatted(query, start, end, Seeds.ofRun());
        for (String source :
                List.of("--url=" + url, "--storage.trace.local.path=" + folder.resolve("blocks"))) {
            Path file = Files.createTempFile(folder, "export", ".jsonl");
            Outcome export =
                    Outcome.of(
                            "export",
                            query,
                            "--start=" + start,
                            "--end=" + end,
                            source,
                            "-o=" + file);
            assertThat(export.code()).as(export.err()).isZero();
            assertThat(spans(Files.readString(file)))
                    .as("%s, %s", what, source)
                    .containsExactlyInAnyOrderElementsOf(expected);
        }
        assertThat(spans(inSmallPages(query, Range.closedOpen(start, end), url)))
                .as("%s, in small pages", what)
                .containsExactlyInAnyOrderElementsOf(expected);
    }

    private String inSmallPages(String query, Range<Instant> range, String url) throws Exception {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        StringWriter err = new StringWriter();
        try (TempoApiClient api = new TempoApiClient(url, Duration.ofMinutes(5))) {
            CommandWarnings notices = new CommandWarnings(new PrintWriter(err));
            new ServerTraceSource(api, TraceQl.parse(query), range, 3 + random.nextInt(10), notices)
                    .read(new OtlpJsonLines(out));
        }
        assertThat(err.toString()).isEmpty();
        return out.toString(StandardCharsets.UTF_8);
    }

    private static List<String> spans(String lines) throws IOException {
        List<String> spans = new ArrayList<>();
        for (String line : lines.lines().toList()) {
            for (JsonNode span : Json.MAPPER.readTree(line).findParents("spanId")) {
                spans.add(span.get("traceId").asText() + " " + span.get("spanId").asText());
            }
        }
        return spans;
    }
}
