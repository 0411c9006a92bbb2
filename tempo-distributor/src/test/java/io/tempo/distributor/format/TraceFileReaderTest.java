package io.tempo.distributor.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.luben.zstd.Zstd;
import com.google.common.primitives.Bytes;

import io.tempo.core.otlp.OtlpJson;
import io.tempo.core.server.RequestException;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPOutputStream;

class TraceFileReaderTest {

    private static final String SPAN =
            """
            {"traceId":"000000000000000000000000000000ab","spanId":"0000000000000001","name":"GET /"}\
            """;
    private static final String RESOURCE =
            """
            "resource":{"attributes":[{"key":"service.name","value":{"stringValue":"shop"}}]}\
            """;
    private static final String RESOURCE_SPANS =
            "{" + RESOURCE + ",\"scopeSpans\":[{\"spans\":[" + SPAN + "]}]}";
    private static final String OTLP = "{\"resourceSpans\":[" + RESOURCE_SPANS + "]}";
    private static final String ZIPKIN =
            """
            [{"traceId":"ab","id":"1","name":"GET /","localEndpoint":{"serviceName":"shop"}}]\
            """;

    static final String GRAFANA =
            OTLP.replace("resourceSpans", "batches")
                    .replace("scopeSpans", "instrumentationLibrarySpans");
    static final String JAEGER =
            """
            {"data": [{"traceID": "ab", "spans": [{"traceID": "ab", "spanID": "1", "operationName": "GET /",
              "references": [{"refType": "CHILD_OF", "traceID": "ab", "spanID": "2"}],
              "startTime": 5, "duration": 1, "processID": "p1", "warnings": null,
              "tags": [{"key": "big", "type": "int64", "value": "9007199254740993"},
                       {"key": "share", "type": "float64", "value": 1}],
              "logs": [{"timestamp": 5, "fields": [{"key": "event", "type": "string", "value": "x"}]}]}],
              "processes": {"p1": {"serviceName": "shop", "tags": []}}}], "total": 0, "errors": null}
            """;

    private final List<FlatSpan> spans = new ArrayList<>();

    private List<String> read(byte[] file) throws IOException, RequestException {
        spans.clear();
        return TraceFileReader.read(
                new ByteArrayInputStream(file),
                1 << 20,
                OtlpAssembler.Memory.UNLIMITED,
                batch -> spans.addAll(FlatSpan.of(batch)));
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    static byte[] gzip(byte[] bytes) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (GZIPOutputStream gzip = new GZIPOutputStream(out)) {
            gzip.write(bytes);
        }
        return out.toByteArray();
    }

    private void assertHasTheSpan(byte[] file) throws Exception {
        assertThat(read(file)).isEmpty();
        assertThat(spans)
                .extracting(s -> List.of(s.traceId(), s.name(), s.resource().get("service.name")))
                .containsExactly(List.of("0".repeat(30) + "ab", "GET /", "shop"));
    }

    @Test
    void everyFormatIsRecognisedHoweverItWasSaved() throws Exception {
        for (String json :
                List.of(
                        OTLP,
                        GRAFANA,
                        "{\"trace\":" + OTLP + ",\"metrics\":{}}",
                        "{\"result\":" + OTLP + "}",
                        JAEGER,
                        ZIPKIN,
                        ZIPKIN.substring(1, ZIPKIN.length() - 1),
                        RESOURCE_SPANS,
                        """
                        {"traceID": "ab", "spanID": "1", "operationName": "GET /",
                         "process": {"serviceName": "shop"}}\
                        """)) {
            assertHasTheSpan(utf8("[\n " + json + "]"));
            assertHasTheSpan(Zstd.compress(utf8(json)));
            assertHasTheSpan(withLength(Zstd.compress(utf8(json))));
            assertHasTheSpan(utf8(json));
            assertHasTheSpan(utf8("\n" + json + "\r\n"));
            assertHasTheSpan(utf8("\uFEFF" + json));
            assertHasTheSpan(("\uFEFF" + json).getBytes(StandardCharsets.UTF_16LE));
            assertHasTheSpan(gzip(utf8(json)));
        }
        byte[] protobuf = OtlpJson.toProtobuf(utf8(OTLP));
        assertHasTheSpan(protobuf);
        assertHasTheSpan(withLength(protobuf));
        assertHasTheSpan(withLength(Zstd.compress(protobuf)));
    }

    private static byte[] withLength(byte[] record) {
        return ByteBuffer.allocate(4 + record.length).putInt(record.length).put(record).array();
    }

    @Test
    void aCompressedFileIsReadWhileItIsWritten() throws Exception {
        byte[] record = withLength(Zstd.compress(utf8(OTLP)));
        for (int part = 1; part < record.length; part++) {
            assertThat(read(Bytes.concat(record, record, Arrays.copyOf(record, part))))
                    .containsExactly("the last record is incomplete, and its spans may be missing");
            assertThat(spans).hasSize(2);
        }
    }

    @Test
    void recordsAreFoundInALog() throws Exception {
        String log =
                "[main] INFO started with {\"port\": 80}\r\n\r\n[otel.javaagent] INFO - "
                        + RESOURCE_SPANS
                        + "\r\nstopped";
        assertThat(read(utf8(log))).containsExactly("read as a log; lines without spans: 2");
        assertThat(spans).hasSize(1);
        assertHasTheSpan(utf8("2026-01-31 10:00:00 INFO brave.Tracer " + ZIPKIN));
    }

    @Test
    void aSpanInEachLineIsReadUpToAnUnfinishedOne() throws Exception {
        String zipkin = ZIPKIN.substring(1, ZIPKIN.length() - 1) + "\n";
        String invalid = zipkin.replace("\"1\"", "\"2.7\"");
        String otlp = SPAN.replace("}", ",\"startTimeUnixNano\":\"5\"}\n");
        List<String> rejected = new ArrayList<>();
        List<String> warnings =
                TraceFileReader.read(
                        new ByteArrayInputStream(utf8(zipkin + invalid + otlp + zipkin + "{\"tra")),
                        1 << 20,
                        OtlpAssembler.Memory.UNLIMITED,
                        batch -> {
                            spans.addAll(FlatSpan.of(batch));
                            batch.rejections().forEach(spans -> rejected.add(spans.example()));
                        });
        assertThat(spans).hasSize(3);
        assertThat(rejected).singleElement().asString().contains("line 2", "2.7");
        assertThat(warnings).singleElement().asString().contains("incomplete");
    }

    @Test
    void jaegerTagsKeepTheirTypes() throws Exception {
        read(utf8(JAEGER));
        assertThat(spans.getFirst().attributes())
                .isEqualTo(Map.of("big", 9007199254740993L, "share", 1.0));
        assertThat(spans.getFirst().span().getParentSpanId()).isEqualTo(OtlpIds.span(2));
    }

    @Test
    void skippedRecordsAreReported() throws Exception {
        assertThat(
                        read(
                                utf8(
                                        OTLP
                                                + "\n{\"resourceLogs\":[]}\n"
                                                + OTLP
                                                + "\n"
                                                + OTLP.substring(0, 60))))
                .containsExactly(
                        "the last record is incomplete, and its spans may be missing",
                        "1 of 3 records have no spans");
        assertThat(spans).hasSize(2);
    }

    @Test
    void otherFilesAreRefusedWithTheReason() throws IOException {
        Map.of(
                        utf8(""), "no spans found",
                        utf8("{\"data\":[{\"id\":1}]}"), "no spans found",
                        utf8("[{\"a\":1}]"), "no spans found",
                        utf8(OTLP.substring(0, 60)), "malformed JSON at line 1",
                        utf8(OTLP + "\n{oops}\n" + OTLP), "malformed JSON at line 2",
                        gzip(utf8(" ".repeat(2 << 20))), "more than 1048576 bytes")
                .forEach((file, reason) ->
                        assertThatThrownBy(() -> read(file))
                                .isInstanceOf(RequestException.class)
                                .hasMessageContaining(reason));
    }

    /** The zeros make Jackson take it for UTF-32. */
    @Test
    void aBinaryFileIsRefused() {
        assertThatThrownBy(() -> read(utf8("{\0\0\0binary data")))
                .isInstanceOf(RequestException.class)
                .hasMessage("malformed JSON: not UTF-8 text");
    }
}
