package io.tempo.querier.api.mcp;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;

import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Seeds;

import org.junit.jupiter.api.Test;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;

class ResponseTruncatorTest {

    private static final JsonNodeFactory JSON = JsonNodeFactory.instance;
    private static final List<String> PIECES = List.of("a", "\"", "\n", "é", "語", "😀");

    @Test
    void aListKeepsItsFirstEntriesAndSmallFieldsStay() {
        ObjectNode answer = JSON.objectNode();
        ArrayNode values = answer.putArray("values");
        for (int i = 0; i < 20_000; i++) {
            values.add("value " + i);
        }
        answer.put("status", "complete");
        ResponseTruncator.apply(answer, ResponseTruncator.MAX_BYTES, "Narrow it.");
        int kept = answer.path("values").size();
        assertThat(kept).isGreaterThan(2_500);
        assertThat(answer.path("values").path(kept - 1).asText()).isEqualTo("value " + (kept - 1));
        assertThat(answer.path("status").asText()).isEqualTo("complete");
        assertThat(answer.path("omitted").asText())
                .endsWith((20_000 - kept) + " more entries of values. Narrow it.");
    }

    @Test
    void aSpanKeepsItsLastEvents() {
        ObjectNode span = JSON.objectNode();
        ArrayNode events = span.putArray("events");
        for (int i = 0; i < 1_000; i++) {
            events.addObject().put("name", "event " + i);
        }
        ResponseTruncator.apply(span, 2_000, "Narrow it.");

        assertThat(span.path("events").findValuesAsText("name"))
                .hasSizeBetween(10, 100)
                .endsWith("event 998", "event 999");
        assertThat(span.path("omitted").asText()).contains("earlier entries of events");
    }

    @Test
    void aTimeSeriesIsLeftOutRatherThanCutOff() {
        for (String name : List.of("counts", "values", "samples", "times")) {
            ObjectNode group = JSON.objectNode().put("id", "a");
            ArrayNode counts = group.putArray(name);
            for (int i = 0; i < 1_000; i++) {
                counts.add(i);
            }
            ResponseTruncator.apply(group, 2_000, "Narrow it.");

            assertThat(group.path(name)).isEmpty();
            assertThat(group.path("omitted").asText()).contains("1000 entries (all) of " + name);
        }
    }

    @Test
    @FullSuite
    void anyAnswerFitsAndIsUnchangedUnlessItSaysSo() {
        Random random = new Random(Seeds.ofRun());
        for (int i = 0; i < 60; i++) {
            ObjectNode whole =
                    JSON.objectNode().set("answer", value(random, random.nextInt(100_000)));
            ObjectNode answer =
                    ResponseTruncator.apply(
                            whole.deepCopy(), ResponseTruncator.MAX_BYTES, "Narrow it.");
            String inMessage = TextNode.valueOf(answer.toString()).toString();
            assertThat(inMessage.getBytes(StandardCharsets.UTF_8).length).isLessThan(49_000);
            assertThat(StandardCharsets.UTF_8.newEncoder().canEncode(inMessage)).isTrue();
            assertThat(answer.has("omitted"))
                    .isEqualTo(!answer.get("answer").equals(whole.get("answer")));
        }
    }

    private static JsonNode value(Random random, int size) {
        int kind = size < 10 ? 0 : random.nextInt(5);
        if (kind == 0) {
            return TextNode.valueOf(PIECES.get(random.nextInt(PIECES.size())).repeat(size));
        }
        int parts = 2 + random.nextInt(random.nextBoolean() ? 5 : size / 10);
        ArrayNode list = JSON.arrayNode();
        ObjectNode object = JSON.objectNode();
        for (int i = 0; i < parts; i++) {
            object.set("key" + i, list.add(value(random, size / parts)).get(i));
        }
        return kind <= 2 ? list : object;
    }
}
