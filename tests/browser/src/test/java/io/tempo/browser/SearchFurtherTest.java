package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/** A list of traces that reaches {@code scan_traces} after each of three blocks. */
@ExtendWith(ShopInBrowser.class)
@FullSuite
class SearchFurtherTest {

    private static RunningTempo start(Path data, String name) throws Exception {
        return new RunningTempo(
                data.resolve(name),
                "backend: local, local: {path: \"" + data + "/blocks\"}",
                "",
                List.of(
                        "overrides: {defaults: {compaction: {compaction_disabled: true}}}",
                        "query_frontend: {search: {target_bytes_per_job: 1}}"));
    }

    private static String search(String spans) {
        String query = spans + " with (scan_traces=1, index=false)";
        return "?q=" + URLEncoder.encode(query, UTF_8);
    }

    private static ExportTraceServiceRequest trace(int number) {
        long now = System.currentTimeMillis() * 1_000_000;
        ExportTraceServiceRequest.Builder request = ExportTraceServiceRequest.newBuilder();
        request.addResourceSpansBuilder()
                .addScopeSpansBuilder()
                .addSpansBuilder()
                .setTraceId(ByteString.copyFromUtf8("trace number 00" + number))
                .setSpanId(ByteString.copyFromUtf8("the root"))
                .setName("order")
                .addAttributes(
                        KeyValue.newBuilder()
                                .setKey("plan")
                                .setValue(AnyValue.newBuilder().setStringValue("gold")))
                .setStartTimeUnixNano(now)
                .setEndTimeUnixNano(now + 1_000);
        return request.build();
    }

    @Test
    void aPartialListSaysSoAndGoesOn(Browser browser, @TempDir Path data) throws Exception {
        for (int number = 1; number <= 3; number++) {
            try (RunningTempo writer = start(data, "writer" + number)) {
                writer.send(trace(number));
            }
            // The times of a block are whole seconds, and these blocks must not overlap.
            long closed = Instant.now().getEpochSecond();
            Eventually.until("a later second", () -> Instant.now().getEpochSecond() > closed + 1);
        }
        try (RunningTempo tempo = start(data, "reader")) {
            browser.open(tempo.address("/ui/" + search("{ }")));
            browser.see(".summary", "The list is partial: traces before");
            browser.click(".more button", "Search further");
            browser.see(".summary", "2 traces");
            browser.click(".more button", "Search further");
            browser.see(".summary", "3 traces");
            assertThat(browser.count(".more button")).isZero();

            browser.open(tempo.address("/ui/" + search("{ name = `none` }")));
            browser.see(".summary", "The list is partial: traces before");
            assertThat(browser.count(".nothing")).isZero();
            browser.click(".more button", "Search further");
            browser.see(".nothing", "No span matches");
            browser.open("about:blank");

            String suggest = "/api/query/suggest" + search("{ name = `none` && kind = client }");
            assertThat(new String(tempo.get(suggest).body(), UTF_8))
                    .contains("tried on only a part of the time range");
        }
    }
}
