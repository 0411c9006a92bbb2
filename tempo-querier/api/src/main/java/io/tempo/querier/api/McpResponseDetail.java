package io.tempo.querier.api;

import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.querier.api.mcp.CompactResponses;
import io.tempo.querier.api.mcp.ResponseTruncator;
import io.tempo.querier.api.mcp.Tool;

import java.util.List;
import java.util.Map;

/**
 * Says whether an MCP tool returns its full response or a shortened one. The caller chooses with
 * the tool's argument {@code short}.
 */
enum McpResponseDetail {
    /** All fields of the HTTP API. It is the default of the tools that Tempo also has. */
    FULL(
            ResponseTruncator.MAX_BYTES,
            "true is recommended: a few kB, without the fields for pages"),

    /** The form of {@link CompactResponses}. It is the default of the other tools. */
    SHORT(
            CompactResponses.MAX_BYTES,
            "false gives all fields, more entries and examples, in up to 50 kB. A count that is"
                    + " missing is 0");

    /** The time steps in a short response, enough to show when something began and ended. */
    static final int STEPS = 12;

    private static final String ARGUMENT = "short";

    private final int maxBytes;
    private final String description;

    McpResponseDetail(int maxBytes, String description) {
        this.maxBytes = maxBytes;
        this.description = description;
    }

    /** The argument of a tool whose default this is. */
    Tool.Argument argument() {
        return new Tool.Argument(ARGUMENT, description, false, List.of("true", "false"));
    }

    /** Returns the level of detail that the arguments choose, or this one by default. */
    McpResponseDetail unlessIn(Map<String, String> arguments) {
        String chosen = arguments.get(ARGUMENT);
        return chosen == null ? this : chosen.equals("true") ? SHORT : FULL;
    }

    int maxBytes() {
        return maxBytes;
    }

    ObjectNode apply(ObjectNode answer) {
        return this == SHORT ? CompactResponses.of(answer) : answer;
    }

    /** The answer in this form and within its limit. */
    Tool.Content content(String type, ObjectNode answer, String advice) {
        return limited(type, apply(answer), advice);
    }

    /** Truncates a response to this level's size limit. */
    Tool.Content limited(String type, ObjectNode answer, String advice) {
        return Tool.Content.json(
                type,
                answer,
                maxBytes,
                this == SHORT ? advice + " Or set short to false." : advice);
    }
}
