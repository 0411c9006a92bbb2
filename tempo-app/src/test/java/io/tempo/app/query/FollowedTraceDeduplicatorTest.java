package io.tempo.app.query;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import org.junit.jupiter.api.Test;

import java.util.List;

/** Which traces {@code --follow} prints, and when. */
final class FollowedTraceDeduplicatorTest {

    private final FollowedTraceDeduplicator traces = new FollowedTraceDeduplicator();

    @Test
    void aTraceIsPrintedOnceWhenItsRootHasArrived() {
        assertThat(next("a")).isEmpty();
        assertThat(next("a:root", "b:root")).containsExactly("a", "b");
        assertThat(next("a:root")).isEmpty();
    }

    @Test
    void aTraceWithoutARootIsPrintedLater() {
        for (int round = 0; round < FollowedTraceDeduplicator.ROUNDS_FOR_ROOT; round++) {
            assertThat(next("a")).isEmpty();
        }
        assertThat(next()).containsExactly("a");
    }

    private List<String> next(String... found) {
        ObjectNode answer = JsonNodeFactory.instance.objectNode();
        for (String one : found) {
            ObjectNode trace =
                    answer.withArray("traces").addObject().put("traceID", one.substring(0, 1));
            if (one.endsWith(":root")) {
                trace.put("rootTraceName", "GET");
            }
        }
        return traces.next(answer).stream().map(trace -> trace.path("traceID").asText()).toList();
    }
}
