package io.tempo.app.export;

import static org.assertj.core.api.Assertions.assertThat;

import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.NamedCsvRecord;

import io.tempo.app.Outcome;
import io.tempo.core.otlp.AnyValueJson;
import io.tempo.core.testing.Seeds;
import io.tempo.core.testing.TestSpans;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What an export from storage writes, and what it does to an existing file. */
class ExportFilesTest {

    private static final long START =
            Instant.parse("2026-11-01T10:00:00Z").toEpochMilli() * 1_000_000;

    @TempDir private Path folder;

    private Path store(TestSpans spans) throws IOException {
        return StoredSpans.write(spans, folder.resolve("blocks"));
    }

    private Path storeTraces(int first, int count) throws IOException {
        TestSpans spans = new TestSpans();
        for (int trace = first; trace < first + count; trace++) {
            spans.begin(trace, 1, 0).name("op " + trace).time(START + trace, 1000);
            spans.attribute("user.id", "u" + trace).end();
        }
        return store(spans);
    }

    private Outcome export(String query, Path file) {
        return Outcome.of(
                "export",
                query,
                "--start=2026-11-01",
                "--end=2026-11-02",
                "--storage.trace.local.path=" + folder.resolve("blocks"),
                "--output=" + file);
    }

    private List<String> files() throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> file.getFileName().toString()).toList();
        }
    }

    @Test
    void aDamagedPageLeavesTheOldFileAndSavesTheOtherBlocks() throws IOException {
        storeTraces(1, 20);
        Path data = storeTraces(11, 20).resolve("data.parquet");
        byte[] sound = Files.readAllBytes(data);
        Path file = folder.resolve("day.jsonl");
        assertThat(export("{ }", file).code()).isZero();
        String complete = Files.readString(file);
        int incomplete = 0;
        for (int offset = 100; offset < sound.length - 8; offset += sound.length / 40) {
            byte[] damaged = sound.clone();
            for (int i = offset; i < offset + 8; i++) {
                damaged[i] ^= (byte) 0xff;
            }
            Files.write(data, damaged);
            Outcome export = export("{ }", file);
            assertThat(file).as("damage at %d", offset).hasContent(complete);
            if (export.code() != 0) {
                incomplete++;
                assertThat(export.code()).isOne();
                assertThat(export.err()).contains(data.getParent().getFileName() + " is skipped");
                assertThat(Files.readAllLines(folder.resolve("day.jsonl.partial"))).hasSize(20);
                Files.delete(folder.resolve("day.jsonl.partial"));
            }
        }
        assertThat(incomplete).isGreaterThan(10);
        assertThat(files()).containsExactlyInAnyOrder("blocks", "day.jsonl");
    }

    @Test
    void aLostMetaMakesTheExportIncomplete() throws IOException {
        storeTraces(1, 2);
        Files.delete(storeTraces(3, 2).resolve("meta.json"));
        Outcome export = export("{ }", folder.resolve("day.jsonl"));
        assertThat(export.code()).isOne();
        assertThat(export.err()).contains("meta.json is lost", "2 traces, 2 spans in ");
        assertThat(files()).containsExactlyInAnyOrder("blocks", "day.jsonl.partial");
    }

    @Test
    void noMatchGivesAnEmptyFileButEmptiesNone() throws IOException {
        storeTraces(1, 2);
        Path file = folder.resolve("day.jsonl");
        assertThat(export("{ status = error }", file).code()).isZero();
        assertThat(file).isEmptyFile();
        Files.writeString(file, "before");
        assertThat(export("{ status = error }", file).code()).isOne();
        assertThat(file).hasContent("before");
    }

    @Test
    void wordsAndConditionsSelectTraces() throws IOException {
        storeTraces(1, 3);
        Path file = folder.resolve("day.jsonl");
        for (String text :
                List.of("u2", "user.id=u2", "name = \"op 2\"", "trace_id=%032x".formatted(2))) {
            Outcome export = export(text, file);
            assertThat(export.out()).as(text + export.err()).startsWith("1 trace, ");
            assertThat(file).content().contains("op 2");
        }
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void aLinkAndItsFilesPermissionsStay() throws IOException {
        storeTraces(1, 2);
        Path file = Files.writeString(folder.resolve("day.jsonl"), "before");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
        Path link = Files.createSymbolicLink(folder.resolve("latest"), file.getFileName());
        assertThat(export("{ }", link).out()).contains("which was replaced");
        assertThat(link).isSymbolicLink();
        assertThat(Files.readAllLines(file)).hasSize(2);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-r-----");
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void aNamedPipeIsWrittenTo() throws Exception {
        storeTraces(1, 2);
        Path pipe = folder.resolve("pipe");
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
        FutureTask<List<String>> reader = new FutureTask<>(() -> Files.readAllLines(pipe));
        Thread.ofPlatform().daemon().start(reader);
        assertThat(export("{ }", pipe).code()).isZero();
        assertThat(Files.isRegularFile(pipe)).isFalse();
        assertThat(reader.get()).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"none.jsonl", "none.jsonl.gz", "none.csv", "none.parquet"})
    void anEmptyExportCanBeRepeated(String name) throws IOException {
        storeTraces(1, 1);
        for (int run = 0; run < 2; run++) {
            Outcome outcome = export("{ name = \"none\" }", folder.resolve(name));
            assertThat(outcome.code()).as(outcome.err()).isZero();
        }
    }

    private List<NamedCsvRecord> csv() throws IOException {
        Path file = folder.resolve("spans.csv");
        assertThat(export("{ }", file).code()).isZero();
        String text = Files.readString(file);
        assertThat(text).startsWith("\uFEFFtrace_id,span_id,");
        return CsvReader.builder().ofNamedCsvRecord(text.substring(1)).stream().toList();
    }

    @Test
    void csvKeepsNumbersAndHasNoFormulas() throws IOException {
        TestSpans spans = new TestSpans();
        spans.service("=cmd()");
        spans.begin(1, 2, 0).name("größe, \"a\"\nb").time(START + 5_000_000, 1_500_000);
        spans.attribute("int", -7L).attribute("double", -12345678.5).attribute("text", "-2+3");
        spans.attribute("a;=b", " @x;=1").attribute("long", "x".repeat(40_000));
        String map = "{'kvlistValue':{'values':[{'key':'a','value':{'intValue':'1'}}]}}";
        spans.attribute(
                "map",
                AnyValueJson.fromJson(map.replace('\'', '"').getBytes(StandardCharsets.UTF_8)));
        spans.event(1_000_000, "exception", Map.of("type", "Io")).end();
        store(spans);
        assertThat(csv().getFirst().getFieldsAsMap())
                .containsEntry("span_id", "'0000000000000002")
                .containsEntry("parent_span_id", "")
                .containsEntry("service_name", "'=cmd()")
                .containsEntry("name", "größe, \"a\"\nb")
                .containsEntry("start_time", "2026-11-01 10:00:00.005")
                .containsEntry("duration_ms", "1.5")
                .containsEntry("span.int", "-7")
                .containsEntry("span.map", "{\"a\":1}")
                .containsEntry("span.double", "-12345678.5")
                .containsEntry("span.text", "'-2+3")
                .containsEntry("span.a;'=b", "' @x;'=1")
                .containsEntry("span.long", "x".repeat(32_766) + "…")
                .containsEntry(
                        "events",
                        "[{\"time\":\"2026-11-01 10:00:00.006\",\"name\":\"exception\","
                                + "\"attributes\":{\"type\":\"Io\"}}]");
    }

    @Test
    void csvKeepsTextsFromBeingRoundedAsNumbers() throws IOException {
        TestSpans spans = new TestSpans();
        spans.begin(0xab, 0x1234567890123e45L, 0x1234567890123456L).time(START, 1);
        spans.attribute("zip", "01067").attribute("code", "200").attribute("zero", "0");
        spans.attribute("int", Long.MAX_VALUE).end();
        store(spans);
        assertThat(csv().getFirst().getFieldsAsMap())
                .containsEntry("trace_id", "0".repeat(30) + "ab")
                .containsEntry("span_id", "'1234567890123e45")
                .containsEntry("parent_span_id", "'1234567890123456")
                .containsEntry("span.zip", "'01067")
                .containsEntry("span.code", "200")
                .containsEntry("span.zero", "0")
                .containsEntry("span.int", "9223372036854775807");
    }

    @Test
    void csvCollectsTheKeysBeyondItsColumns() throws IOException {
        TestSpans spans = new TestSpans();
        for (long trace = 1; trace <= 1100; trace++) {
            spans.begin(trace, 1, 0).time(START, 1).attribute("key" + trace, trace).end();
        }
        store(spans);
        NamedCsvRecord last = csv().getLast();
        assertThat(last.getFieldCount()).isLessThan(1100);
        assertThat(last.getField("other_attributes")).isEqualTo("{\"span.key1100\":\"1100\"}");
    }

    @Test
    void theWebUiHasTheSameRuleForApostrophes() {
        assertThat(Path.of("../tempo-ui/src/main/ui/parts/csv.ts"))
                .content()
                .contains("/" + SpanCsvFile.MISREAD.pattern() + "/g");
    }

    @Test
    void theQuickTestForApostrophesMissesNoText() {
        Random random = new Random(Seeds.ofRun());
        String alphabet = "0019eE-=+@\uff1d; \"\t\n\r\u2028x";
        for (int i = 0; i < 50_000; i++) {
            String text =
                    random.ints(random.nextInt(6), 0, alphabet.length())
                            .mapToObj(at -> alphabet.substring(at, at + 1))
                            .collect(Collectors.joining());
            if (!SpanCsvFile.mayBeMisread(text)) {
                assertThat(text).doesNotContainPattern(SpanCsvFile.MISREAD);
            }
        }
        assertThat(SpanCsvFile.mayBeMisread("GET /a-b?c=d")).isFalse();
    }
}
