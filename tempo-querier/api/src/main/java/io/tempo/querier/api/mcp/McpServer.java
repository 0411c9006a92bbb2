package io.tempo.querier.api.mcp;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.config.schema.SpellingSuggestions;
import io.tempo.core.json.JsonBody;
import io.tempo.core.server.BuildInfo;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Answers messages of the model context protocol, one at a time: {@code initialize} or {@code
 * server/discover}, {@code ping}, and the listing and use of tools and documents. It keeps nothing
 * between messages, so any instance can answer any of them. Thread-safe.
 *
 * <p>Source: the protocol's specification, revisions 2025-06-18 to 2026-07-28, and JSON-RPC 2.0.
 *
 * @param <C> who asks
 */
public final class McpServer<C> {

    private static final Logger log = LoggerFactory.getLogger(McpServer.class);

    /** Those that begin with {@code initialize}, newest first. */
    private static final List<String> REVISIONS =
            List.of("2025-11-25", "2025-06-18", "2025-03-26", "2024-11-05");

    private static final String CONTENT_VERSION = "1.0";
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    private final Map<String, Tool<C>> tools = new LinkedHashMap<>();
    private final Function<Throwable, String> messages;

    /**
     * What a message is answered.
     *
     * @param status of HTTP
     * @param beginsSession whether the client may expect a session id
     * @param body JSON; empty for a message that takes no answer
     */
    public record Answer(int status, boolean beginsSession, Optional<String> body) {}

    /**
     * A server.
     *
     * @param messages what a model is told of a tool that failed
     */
    public McpServer(List<Tool<C>> tools, Function<Throwable, String> messages) {
        tools.forEach(tool -> this.tools.put(tool.name(), tool));
        this.messages = messages;
    }

    /**
     * Answers a message; may block.
     *
     * @param headers gives a header of the HTTP request, or null
     */
    public Answer answer(byte[] message, UnaryOperator<String> headers, C caller) {
        JsonNode id = NODES.nullNode();
        try {
            JsonNode request = parse(message);
            JsonNode given = request.path("id");
            if (given.isTextual() || given.isIntegralNumber()) {
                id = given;
            } else if (!given.isMissingNode()) {
                throw RpcException.invalidRequest(
                        "the id of a request is a string or a whole number");
            }
            if (!request.path("jsonrpc").asText().equals("2.0")) {
                throw RpcException.invalidRequest("expected \"jsonrpc\": \"2.0\"");
            }
            boolean isReply = request.has("result") || request.has("error");
            if (!request.path("method").isTextual() && !isReply) {
                throw RpcException.invalidRequest("the method of a request is a string");
            }
            String method = request.path("method").asText();
            JsonNode params = request.path("params");
            // A client that has not negotiated yet may name any revision.
            if (!method.equals("initialize") && !StatelessRequestValidator.isNamedIn(params)) {
                Optional<Answer> refusal = refuseRevision(id, headers);
                if (refusal.isPresent()) {
                    return refusal.get();
                }
            }
            if (isReply || given.isMissingNode()) {
                return new Answer(202, false, Optional.empty());
            }
            if (method.equals("initialize")) {
                return new Answer(200, true, envelope(id, "result", initialize(params)));
            }
            if (StatelessRequestValidator.isUsed(method, params, headers)) {
                return answerStateless(id, method, params, headers, caller);
            }
            return new Answer(200, false, envelope(id, "result", result(method, params, caller)));
        } catch (RpcException e) {
            return failure(200, id, e);
        }
    }

    /** The answer to an HTTP request whose header names an unsupported revision; else empty. */
    public static Optional<Answer> refuseRevision(UnaryOperator<String> headers) {
        return refuseRevision(NODES.nullNode(), headers);
    }

    private static Optional<Answer> refuseRevision(JsonNode id, UnaryOperator<String> headers) {
        String wanted = headers.apply(StatelessRequestValidator.REVISION_HEADER);
        if (wanted == null
                || wanted.equals(StatelessRequestValidator.REVISION)
                || REVISIONS.contains(wanted)) {
            return Optional.empty();
        }
        ArrayNode supported = StatelessRequestValidator.supported();
        REVISIONS.forEach(supported::add);
        RpcException error =
                new RpcException(
                        RpcException.UNSUPPORTED_REVISION,
                        "unsupported protocol version %s in the header %s: expected one of %s"
                                .formatted(
                                        quoted(wanted),
                                        StatelessRequestValidator.REVISION_HEADER,
                                        supported),
                        NODES.objectNode().put("requested", wanted).set("supported", supported));
        return Optional.of(failure(400, id, error));
    }

    private Answer answerStateless(
            JsonNode id, String method, JsonNode params, UnaryOperator<String> headers, C caller) {
        try {
            StatelessRequestValidator.check(method, params, headers);
        } catch (RpcException e) {
            return failure(400, id, e);
        }
        try {
            ObjectNode result = result(method, params, caller);
            StatelessRequestValidator.complete(method, result, serverInfo());
            return new Answer(200, false, envelope(id, "result", result));
        } catch (RpcException e) {
            int status = e.code() == RpcException.UNKNOWN_METHOD ? 404 : 200;
            return failure(status, id, StatelessRequestValidator.recoded(e));
        }
    }

    private static JsonNode parse(byte[] message) throws RpcException {
        JsonNode request;
        try {
            request = JsonBody.parse(message);
        } catch (IllegalArgumentException e) {
            throw new RpcException(RpcException.PARSE_ERROR, e.getMessage());
        }
        if (request.isArray()) {
            throw RpcException.invalidRequest("several messages at once are not supported");
        }
        if (!request.isObject()) {
            throw RpcException.invalidRequest("the message is not a JSON object");
        }
        return request;
    }

    private ObjectNode result(String method, JsonNode params, C caller) throws RpcException {
        return switch (method) {
            case "server/discover" ->
                    description().set("supportedVersions", StatelessRequestValidator.supported());
            case "ping" -> NODES.objectNode();
            case "tools/list" -> listTools();
            case "tools/call" -> callTool(params, caller);
            case "resources/list" -> listDocuments();
            case "resources/read" -> readDocument(params);
            case "resources/templates/list" ->
                    NODES.objectNode().set("resourceTemplates", NODES.arrayNode());
            default ->
                    throw new RpcException(
                            RpcException.UNKNOWN_METHOD, "there is no method " + quoted(method));
        };
    }

    private static ObjectNode initialize(JsonNode params) {
        String wanted = params.path("protocolVersion").asText();
        return description()
                .put("protocolVersion", REVISIONS.contains(wanted) ? wanted : REVISIONS.getFirst())
                .set("serverInfo", serverInfo());
    }

    private static ObjectNode serverInfo() {
        return NODES.objectNode()
                .put("name", "tempo")
                .put("version", BuildInfo.current().version());
    }

    private static ObjectNode description() {
        ObjectNode result = NODES.objectNode();
        ObjectNode capabilities = result.putObject("capabilities");
        capabilities.putObject("tools");
        capabilities.putObject("resources");
        result.put(
                "instructions",
                "Finds and measures traces. To diagnose a problem, begin with get-incidents, then"
                    + " get-errors or get-changes. Where a tool has the argument short, set it to"
                    + " true to save context. Look at the names and values of attributes before you"
                    + " write a query, and read docs-traceql for the language. A result that"
                        + " begins with caveats is partial (data could not be read), limited (there"
                        + " may be more) or estimated: do not conclude from it that something does"
                        + " not exist.");
        return result;
    }

    // ---- tools ----

    private ObjectNode listTools() {
        ObjectNode result = NODES.objectNode();
        ArrayNode list = result.putArray("tools");
        for (Tool<C> tool : tools.values()) {
            ObjectNode node = list.addObject();
            node.put("name", tool.name());
            node.put("description", tool.description());
            ObjectNode schema = node.putObject("inputSchema");
            schema.put("type", "object");
            ObjectNode properties = schema.putObject("properties");
            schema.put("additionalProperties", false);
            ArrayNode required = schema.putArray("required");
            for (Tool.Argument argument : tool.arguments()) {
                ObjectNode property = properties.putObject(argument.name());
                property.put("type", "string");
                property.put("description", argument.description());
                if (!argument.choices().isEmpty()) {
                    argument.choices().forEach(property.putArray("enum")::add);
                }
                if (argument.required()) {
                    required.add(argument.name());
                }
            }
            node.putObject("annotations")
                    .put("readOnlyHint", true)
                    .put("destructiveHint", false)
                    .put("idempotentHint", true)
                    .put("openWorldHint", false);
        }
        return result;
    }

    private ObjectNode callTool(JsonNode params, C caller) throws RpcException {
        String name = params.path("name").asText();
        Tool<C> tool = tools.get(name);
        if (tool == null) {
            String advice =
                    SpellingSuggestions.nearest(name, tools.keySet())
                            .map(near -> "did you mean " + near + "?")
                            .orElse("expected one of " + tools.keySet());
            throw RpcException.invalidParams("there is no tool " + quoted(name) + ": " + advice);
        }
        try {
            return content(tool.action().run(arguments(tool, params.path("arguments")), caller));
        } catch (RpcException e) {
            // Clients show a result to the model, which can correct the mistake, but throw an
            // error.
            return error(e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return error(messages.apply(e));
        } catch (Exception e) {
            log.debug("the tool {} failed", name, e);
            return error(messages.apply(e));
        }
    }

    private static Map<String, String> arguments(Tool<?> tool, JsonNode given) throws RpcException {
        if (!given.isMissingNode() && !given.isNull() && !given.isObject()) {
            throw RpcException.invalidParams("the arguments of a tool are an object");
        }
        List<String> known = tool.arguments().stream().map(Tool.Argument::name).toList();
        for (Map.Entry<String, JsonNode> argument : given.properties()) {
            if (!known.contains(argument.getKey())) {
                throw RpcException.invalidParams(
                        "the tool %s has no argument %s: expected one of %s"
                                .formatted(tool.name(), quoted(argument.getKey()), known));
            }
        }
        Map<String, String> arguments = new LinkedHashMap<>();
        for (Tool.Argument argument : tool.arguments()) {
            JsonNode value = given.path(argument.name());
            if (!value.isValueNode() && !value.isMissingNode()) {
                throw RpcException.invalidParams(
                        "the argument " + argument.name() + " is a string");
            }
            String text = value.isNull() ? "" : value.asText();
            if (text.isEmpty()) {
                if (argument.required()) {
                    throw RpcException.invalidParams(
                            "the tool "
                                    + tool.name()
                                    + " needs the argument "
                                    + argument.name()
                                    + ": "
                                    + argument.description());
                }
                continue;
            }
            if (!argument.choices().isEmpty() && !argument.choices().contains(text)) {
                throw RpcException.invalidParams(
                        "the argument "
                                + argument.name()
                                + " is one of "
                                + argument.choices()
                                + ", got "
                                + quoted(text));
            }
            arguments.put(argument.name(), text);
        }
        return arguments;
    }

    private static ObjectNode content(Tool.Content content) {
        ObjectNode result = NODES.objectNode();
        ObjectNode item = result.putArray("content").addObject();
        item.put("type", "text");
        item.put("text", content.text());
        ObjectNode meta = item.putObject("_meta");
        meta.put("type", content.type());
        meta.put("encoding", content.encoding());
        meta.put("version", CONTENT_VERSION);
        result.set("_meta", meta.deepCopy());
        return result;
    }

    private static ObjectNode error(String message) {
        ObjectNode result = NODES.objectNode();
        result.putArray("content").addObject().put("type", "text").put("text", message);
        result.put("isError", true);
        return result;
    }

    // ---- documents ----

    private static ObjectNode listDocuments() {
        ObjectNode result = NODES.objectNode();
        ArrayNode list = result.putArray("resources");
        for (Documents.Document document : Documents.all()) {
            list.addObject()
                    .put("uri", document.uri())
                    .put("name", document.name())
                    .put("title", document.title())
                    .put("mimeType", "text/markdown");
        }
        return result;
    }

    private static ObjectNode readDocument(JsonNode params) throws RpcException {
        String uri = params.path("uri").asText();
        Optional<Documents.Document> document = Documents.find(uri);
        if (document.isEmpty()) {
            throw new RpcException(
                    RpcException.UNKNOWN_RESOURCE, "there is no resource " + quoted(uri));
        }
        ObjectNode result = NODES.objectNode();
        result.putArray("contents")
                .addObject()
                .put("uri", uri)
                .put("mimeType", "text/markdown")
                .put("text", document.get().text());
        return result;
    }

    // ---- envelopes ----

    private static Answer failure(int status, JsonNode id, RpcException error) {
        return new Answer(status, false, envelope(id, "error", error.toJson()));
    }

    private static Optional<String> envelope(JsonNode id, String field, JsonNode value) {
        ObjectNode answer = NODES.objectNode().put("jsonrpc", "2.0");
        answer.set("id", id);
        return Optional.of(answer.set(field, value).toString());
    }

    private static String quoted(String text) {
        return '"' + (text.length() <= 80 ? text : text.substring(0, 80) + "…") + '"';
    }
}
