package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.app.Commands;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Predicate;

/** The web UI and the commands find the same traces for the texts of {@code pasted.json}. */
class PastedTextTest extends WithEmptyServer {

    private static final Path CASES = Path.of("../../tempo-ui/src/test/ui/pasted.json");

    private JsonNode file;

    @BeforeEach
    void send() throws Exception {
        file = new ObjectMapper().readTree(CASES.toFile());
        ExportTraceServiceRequest.Builder request = ExportTraceServiceRequest.newBuilder();
        ResourceSpans.Builder spans = request.addResourceSpansBuilder();
        spans.getResourceBuilder()
                .addAttributes(Shop.text("service.name", "web"))
                .addAttributes(Shop.text("region", "res-eu"));
        for (JsonNode trace : file.path("traces")) {
            long start =
                    1_000_000
                            * (System.currentTimeMillis()
                                    - 60_000 * trace.path("minutesAgo").asLong());
            Span.Builder span = spans.addScopeSpansBuilder().addSpansBuilder();
            span.setTraceId(ByteString.fromHex(trace.path("id").asText()))
                    .setSpanId(ByteString.fromHex("00f067aa0ba902b7"))
                    .setKind(Span.SpanKind.SPAN_KIND_SERVER)
                    .setName(trace.path("name").asText())
                    .setStartTimeUnixNano(start)
                    .setEndTimeUnixNano(start + 1000);
            for (Map.Entry<String, JsonNode> one : trace.path("attributes").properties()) {
                span.addAttributes(
                        one.getValue().isNumber()
                                ? Shop.number(one.getKey(), one.getValue().asLong())
                                : Shop.text(one.getKey(), one.getValue().asText()));
            }
        }
        tempo.send(request.build());
    }

    @Test
    @FullSuite
    void theWebUiFindsTheTracesOfEachText(Browser browser) {
        browser.open(tempo.address("/ui/"));
        for (JsonNode one : file.path("cases")) {
            browser.follow("?p=pins");
            browser.see("h1", "Pinned");
            browser.follow("?q=" + URLEncoder.encode(one.path(0).asText(), UTF_8));
            browser.see(".found, .nothing, .heading .id", "");
            browser.awaitIdle();
            String shown =
                    browser.address().replaceAll("(q|typed)=[^&]*", "")
                            + browser.links(".found > li").stream()
                                    .map(row ->
                                            row.get(1)
                                                    .getLast()
                                                    .replaceAll("(q|typed|find)=[^&]*", ""))
                                    .toList();
            check("the UI", one, id -> shown.contains("id=" + id));
        }
    }

    @Test
    void theCommandsFindTheTracesOfEachText(@TempDir Path folder) throws Exception {
        for (JsonNode one : file.path("cases")) {
            String url = "--url=" + tempo.address("");
            Path text = Files.writeString(folder.resolve("query"), one.path(0).asText());
            String listed =
                    Commands.outputOf(
                            "query", "search", "--json", url, "--query-file", text.toString());
            check("search", one, id -> has(listed, id));

            // As Windows PowerShell writes it.
            Files.writeString(text, one.path(0).asText(), UTF_16);
            Path output = Files.writeString(folder.resolve("spans.json"), "");
            Commands.outputOf("export", "--output=" + output, url, "--query-file", text.toString());
            String exported = Files.readString(output);
            if (one.has(2)) {
                assertThat(exported).as("export for %s", one.path(0)).isEmpty();
            } else {
                check("export", one, id -> has(exported, id));
            }
        }
    }

    private static boolean has(String json, String id) {
        return json.matches("(?is).*\"traceId\" ?: ?\"0*" + id.replaceFirst("^0+", "") + ".*");
    }

    private void check(String where, JsonNode one, Predicate<String> isFound) {
        assertThat(
                        file.path("traces")
                                .valueStream()
                                .filter(trace -> isFound.test(trace.path("id").asText()))
                                .map(trace -> trace.path("name")))
                .as("%s for %s", where, one.path(0))
                .containsExactlyElementsOf(one.path(1));
    }
}
