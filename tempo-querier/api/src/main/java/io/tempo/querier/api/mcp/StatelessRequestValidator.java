package io.tempo.querier.api.mcp;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.function.UnaryOperator;

/**
 * Validates requests that use revision 2026-07-28 of the MCP protocol. That revision has no {@code
 * initialize} handshake. Instead, each request names its revision, and repeats its method in HTTP
 * headers for proxies.
 */
final class StatelessRequestValidator {

    static final String REVISION = "2026-07-28";
    static final String REVISION_HEADER = "mcp-protocol-version";
    private static final String REVISION_KEY = "io.modelcontextprotocol/protocolVersion";

    /** How long clients may cache tools and documents, which change only with an upgrade. */
    private static final Duration CACHED = Duration.ofMinutes(5);

    private StatelessRequestValidator() {}

    static ArrayNode supported() {
        return JsonNodeFactory.instance.arrayNode().add(REVISION);
    }

    /** Whether a message names its revision, as only this one and later ones do. */
    static boolean isNamedIn(JsonNode params) {
        return params.path("_meta").has(REVISION_KEY);
    }

    /** Whether a request is of this revision or a later one. */
    static boolean isUsed(String method, JsonNode params, UnaryOperator<String> headers) {
        return method.equals("server/discover")
                || isNamedIn(params)
                || REVISION.equals(headers.apply(REVISION_HEADER));
    }

    /**
     * Refuses a request that does not name this revision in the message, and headers that tell a
     * proxy something else than the body.
     */
    static void check(String method, JsonNode params, UnaryOperator<String> headers)
            throws RpcException {
        if (!isNamedIn(params)) {
            throw RpcException.invalidParams("expected params._meta with " + REVISION_KEY);
        }
        String wanted = params.path("_meta").path(REVISION_KEY).asText(REVISION);
        if (!wanted.equals(REVISION)) {
            ObjectNode data = JsonNodeFactory.instance.objectNode().put("requested", wanted);
            throw new RpcException(
                    RpcException.UNSUPPORTED_REVISION,
                    "unsupported protocol version: expected " + REVISION + ", or initialize",
                    data.set("supported", supported()));
        }
        checkHeader(headers, REVISION_HEADER, wanted);
        checkHeader(headers, "mcp-method", method);
        if (method.equals("tools/call") || method.equals("resources/read")) {
            checkHeader(
                    headers,
                    "mcp-name",
                    params.path(method.equals("tools/call") ? "name" : "uri").asText());
        }
    }

    private static void checkHeader(UnaryOperator<String> headers, String name, String expected)
            throws RpcException {
        String encoded =
                Base64.getEncoder().encodeToString(expected.getBytes(StandardCharsets.UTF_8));
        String value = headers.apply(name);
        if (!expected.equals(value) && !("=?base64?" + encoded + "?=").equals(value)) {
            throw new RpcException(
                    RpcException.HEADER_MISMATCH,
                    "the header " + name + " is missing or differs from the message");
        }
    }

    /** Adds the fields that this revision requires to a result. */
    static void complete(String method, ObjectNode result, JsonNode serverInfo) {
        result.put("resultType", "complete");
        result.withObjectProperty("_meta").set("io.modelcontextprotocol/serverInfo", serverInfo);
        if (!method.equals("tools/call")) {
            result.put("ttlMs", CACHED.toMillis()).put("cacheScope", "private");
        }
    }

    /**
     * Changes the error code of an unknown resource, for which this revision has no separate code.
     */
    static RpcException recoded(RpcException error) {
        return error.code() == RpcException.UNKNOWN_RESOURCE
                ? RpcException.invalidParams(error.getMessage())
                : error;
    }
}
