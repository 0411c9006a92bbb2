package io.tempo.querier.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;

import org.junit.jupiter.api.Test;

import java.util.List;

class McpStackTracesTest {

    @Test
    void theTopIsWhereTheErrorWasRaised() {
        assertThat(McpStackTraces.top("Oops\n\tat inner\n\tat outer", 2))
                .isEqualTo("Oops\nat inner\n…");
        assertThat(
                        McpStackTraces.top(
                                "Traceback (most recent call last):\n  outer\n  inner\nOops\n", 2))
                .isEqualTo("…\ninner\nOops");
    }

    @Test
    void stackTracesAreListedOnceForEachTopOfTheirCause() {
        ObjectNode answer = JsonNodeFactory.instance.objectNode();
        for (String cause : List.of("1\n\tat Cart.add", "2\n\tat Cart.add", "3\n\tat Order.pay")) {
            answer.withArrayProperty("stackTraces")
                    .addObject()
                    .put("text", "Wrapper\n\tat Servlet.run\nCaused by: Oops " + cause)
                    .put("traces", 2);
        }
        McpStackTraces.shorten(answer);
        assertThat(answer.path("stackTraces"))
                .map(one -> one.path("traces") + " " + one.path("text").asText())
                .containsExactly(
                        "4 Caused by: Oops 1\nat Cart.add", "2 Caused by: Oops 3\nat Order.pay");
    }

    @Test
    void theTopOfAPythonExceptionGroupIsWhereAMemberWasRaised() {
        String group =
                """
                  + Exception Group Traceback (most recent call last):
                  |   File "main.py", line 9, in serve
                  | ExceptionGroup: tasks (1 sub-exception)
                  +-+---------------- 1 ----------------
                    | Traceback (most recent call last):
                    |   File "cart.py", line 3, in share
                    |     return total / people
                    |            ~~~~~~^~~~~~~~
                    | ZeroDivisionError: division by zero
                    +------------------------------------
                """;

        assertThat(McpStackTraces.top(group, 3).lines())
                .containsExactly(
                        "…",
                        "File \"cart.py\", line 3, in share",
                        "return total / people",
                        "ZeroDivisionError: division by zero");
    }

    @Test
    void aLoggedExceptionIsFoundAlsoIfItsGroupOmitsANumericType() {
        assertThat(isExceptionOf("", "timed out", "23", "timed out")).isTrue();
        assertThat(isExceptionOf("23", "", "23", "")).isTrue();
        assertThat(isExceptionOf("Oops", "timed…", "Oops", "timed out")).isTrue();
        assertThat(isExceptionOf("", "timed out", "Oops", "timed out")).isFalse();
    }

    @Test
    void anErrorWithoutATextGetsNoStackTraceOfAnother() {
        assertThat(isExceptionOf("", "", "", "timed out")).isFalse();
        assertThat(isExceptionOf("", "", "23", "timed out")).isFalse();
    }

    private static boolean isExceptionOf(
            String groupType, String groupMessage, String type, String message) {
        ObjectNode group = JsonNodeFactory.instance.objectNode().put("exceptionType", groupType);
        group.putArray("examples").addObject().put("message", groupMessage);
        return McpStackTraces.isExceptionOf(
                group, List.of(text("exception.type", type), text("exception.message", message)));
    }

    private static KeyValue text(String key, String value) {
        return KeyValue.newBuilder()
                .setKey(key)
                .setValue(AnyValue.newBuilder().setStringValue(value))
                .build();
    }
}
