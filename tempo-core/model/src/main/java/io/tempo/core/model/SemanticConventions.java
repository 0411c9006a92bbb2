package io.tempo.core.model;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * How current and earlier semantic conventions, Zipkin, OpenTracing, Envoy and Micrometer spell
 * what a span did and how it ended. Lists are keys of span attributes, the preferred one first.
 *
 * <p>Indexes store outcomes. A change that gives a span another outcome or name needs a new version
 * of the naming rules; see docs/internals/index-format.md.
 */
public final class SemanticConventions {

    public static final List<String> DATABASE_SYSTEM =
            List.of("db.system.name", "db.system", "jdbc.datasource.driver");
    public static final List<String> DATABASE_NAME =
            List.of(
                    "db.namespace",
                    "db.name",
                    "db.redis.database_index",
                    "db.cassandra.keyspace",
                    "db.elasticsearch.cluster.name",
                    "jdbc.datasource.name");

    public static final List<String> MODEL_PROVIDER =
            List.of("gen_ai.provider.name", "gen_ai.system");

    /** Attributes that have few values, and of which the names of spans are made. */
    public static final List<String> NAME_PARTS =
            List.of(
                    "gen_ai.request.model",
                    "gen_ai.response.model",
                    "gen_ai.agent.name",
                    "gen_ai.tool.name",
                    "db.query.summary",
                    "db.stored_procedure.name",
                    "messaging.destination.template",
                    "rpc.service",
                    "rpc.method");

    /** Current conventions have the service only before the slash in the method. */
    public static final List<String> RPC_SERVICE = List.of("rpc.service", "rpc.method");

    public static final List<String> MESSAGING_SYSTEM =
            List.of("messaging.system.name", "messaging.system");

    /** What a span does with messages, such as {@code receive} or {@code process}. */
    public static final List<String> MESSAGING_OPERATION =
            List.of("messaging.operation.type", "messaging.operation");

    /** The {@link #MESSAGING_OPERATION} that asks a queue for messages. */
    public static final String RECEIVE = "receive";

    /** The id of a message, which is the same in each attempt; the last ones within a partition. */
    public static final List<String> MESSAGE_ID =
            List.of(
                    "messaging.message.id",
                    "messaging.message_id",
                    "cloudevents.event_id",
                    "bullmq.job.id",
                    "messaging.bullmq.job.id",
                    "messaging.kafka.offset",
                    "messaging.kafka.message.offset",
                    "kafka.offset");

    public static final List<String> PARTITION =
            List.of(
                    "messaging.destination.partition.id",
                    "messaging.kafka.destination.partition",
                    "messaging.kafka.source.partition",
                    "messaging.kafka.partition");

    /** The keys that tell messages apart if they have no id; each broker has its own. */
    public static final Pattern MESSAGE_MARK =
            Pattern.compile(
                    "(?i)(?!.*(client|consumer|destination|routing))"
                        + ".*(messag|msg|job|task|event|record).*(id|offset|sequence(.?number)?|tag|key)");

    public static final List<String> RPC_SYSTEM = List.of("rpc.system.name", "rpc.system");

    public static final List<String> HTTP_METHOD = List.of("http.request.method", "http.method");

    public static final List<String> HTTP_STATUS =
            List.of("http.response.status_code", "http.status_code");

    /** The HTTP status, but only on spans that also have {@link #MICROMETER_OUTCOME}. */
    public static final String MICROMETER_STATUS = "status";

    public static final String MICROMETER_OUTCOME = "outcome";

    public static final List<String> RPC_STATUS =
            List.of(
                    "rpc.grpc.status_code",
                    "rpc.response.status_code",
                    "rpc.status_code",
                    "grpc.status_code",
                    "rpc.connect_rpc.error_code");

    /** The attributes in which instrumentations of JSON-RPC and MCP report an error's code. */
    public static final List<String> JSON_RPC_CODE =
            List.of("rpc.jsonrpc.error_code", "rpc.response.status_code", "error.type");

    /** A code or the class of an exception. Only failed operations have it. */
    public static final String ERROR_TYPE = "error.type";

    /** Results that travel in the body of a response; see {@link #isFailedResult}. */
    public static final List<String> RESULT =
            List.of(
                    "gen_ai.response.finish_reasons",
                    "ai.response.finishReason",
                    "graphql.outcome",
                    "cicd.pipeline.result",
                    "cicd.pipeline.task.run.result");

    public static final List<String> ERROR_CODE =
            List.of("db.response.status_code", "rpc.jsonrpc.error_code", ERROR_TYPE);
    public static final List<String> ERROR_MESSAGE =
            List.of("error.message", "error.msg", "exception.message", "grpc.message", "error");
    public static final List<String> HOST_NAME =
            List.of("server.address", "net.peer.name", "peer.hostname");
    public static final List<String> PEER_SERVICE =
            List.of("server.service.name", "service.peer.name", "peer.service");
    public static final List<String> HOST =
            Stream.concat(HOST_NAME.stream(), PEER_SERVICE.stream()).toList();
    public static final List<String> HOST_HEADER = List.of("http.host");
    public static final List<String> IP_ADDRESS =
            List.of(
                    "network.peer.address",
                    "server.socket.address",
                    "net.sock.peer.addr",
                    "net.peer.ip",
                    "peer.ipv4");
    public static final List<String> IP_PORT =
            List.of("network.peer.port", "server.socket.port", "net.sock.peer.port");
    public static final List<String> PORT = List.of("server.port", "net.peer.port", "peer.port");
    public static final List<String> URL = List.of("url.full", "http.url");

    /** Groups: host with port, path. Credentials, query and fragment are left out. */
    public static final Pattern URL_PARTS =
            Pattern.compile("\\w+://(?:[^/?#]*@)?([^/?#]*)([^?#]*)");

    public static final List<String> PATH = List.of("url.path", "http.path", "http.target");
    public static final List<String> USER_AGENT =
            List.of("user_agent.original", "http.user_agent", "user_agent");
    public static final List<String> ROUTE = List.of("http.route");

    /** The route of a server or a client. */
    public static final List<String> PATH_TEMPLATE = List.of("http.route", "url.template");

    public static final List<String> QUERY_SUMMARY = List.of("db.query.summary");
    public static final List<String> STATEMENT =
            List.of("db.query.text", "db.statement", "sql.query", "jdbc.query[0]");

    /** A span with any of these attributes is an RPC. */
    public static final List<String> RPC =
            Stream.of(RPC_SYSTEM, RPC_SERVICE, RPC_STATUS).flatMap(List::stream).toList();

    public static final String GRAPHQL_TYPE = "graphql.operation.type";
    public static final String GRAPHQL_NAME = "graphql.operation.name";

    /** A span with one of these attributes is a call of JSON-RPC, on which MCP is built. */
    public static final List<String> JSON_RPC =
            List.of("mcp.method.name", "rpc.jsonrpc.version", "jsonrpc.protocol.version");

    /** The value of {@link #RPC_SYSTEM} for JSON-RPC. */
    public static final String JSON_RPC_SYSTEM = "jsonrpc";

    /** Marks of the operations of GraphQL and JSON-RPC, which send their errors with HTTP 200. */
    public static final List<String> BODY_OPERATION =
            Stream.concat(Stream.of(GRAPHQL_TYPE, "graphql.operation"), JSON_RPC.stream()).toList();

    /** By number, as in grpc/doc/statuscodes.md. */
    private static final List<String> GRPC_CODES =
            List.of(
                    "OK",
                    "CANCELLED",
                    "UNKNOWN",
                    "INVALID_ARGUMENT",
                    "DEADLINE_EXCEEDED",
                    "NOT_FOUND",
                    "ALREADY_EXISTS",
                    "PERMISSION_DENIED",
                    "RESOURCE_EXHAUSTED",
                    "FAILED_PRECONDITION",
                    "ABORTED",
                    "OUT_OF_RANGE",
                    "UNIMPLEMENTED",
                    "INTERNAL",
                    "UNAVAILABLE",
                    "DATA_LOSS",
                    "UNAUTHENTICATED");

    private static final Pattern FAILURE_EVENT =
            Pattern.compile("(?i)^error$|(^|\\.)exception$|(^|[ ._-])fail(ed|ure)$");
    private static final Pattern FAILED_RESULT =
            Pattern.compile("(?i)(\\w+_)?error|failure|timeout");

    /** Whole messages, since "no rows in result set" may also end the text of a real failure. */
    private static final Pattern NO_VALUE =
            Pattern.compile(
                    "redis: nil|redigo: nil returned|(redis|valkey) nil message|memcache: cache"
                        + " miss|(sql: )?no rows in result set|record not found|mongo: no documents"
                        + " in result");

    private static final Pattern NOT_MODIFIED = Pattern.compile("(?i)\\b304\\b|not[ _]?modified");

    /** Jetty's EofException and Netty's AbortedException are missing: clients throw them too. */
    private static final Pattern CLIENT_ABORT =
            Pattern.compile(
                    "(.*[.:])?(ClientAbortException|AsyncRequestNotUsableException"
                            + "|ClientDisconnect(ed)?)");

    private SemanticConventions() {}

    /** Whether a client library reports with this error message that a key or row is absent. */
    public static boolean isNoValue(String message) {
        return NO_VALUE.matcher(message).matches();
    }

    /** Whether the type or the message of an error names the response HTTP 304. */
    public static boolean isNotModified(String text) {
        return NOT_MODIFIED.matcher(text).find();
    }

    /** Whether servers throw an exception of this type only if their client has hung up. */
    public static boolean isClientAbort(String type) {
        return CLIENT_ABORT.matcher(type).matches();
    }

    /** What a JSON-RPC code means if it is that of a caller's mistake; else empty. */
    public static Optional<SpanOutcome> ofJsonRpcCode(String text) {
        return switch (text) {
            // A parse error, an invalid request, an unknown method, and invalid parameters.
            case "-32700", "-32600", "-32601", "-32602" -> Optional.of(SpanOutcome.REFUSED);
            default -> Optional.empty();
        };
    }

    /** What an HTTP status means; empty if the text is none. */
    public static Optional<SpanOutcome> ofHttpStatus(String text) {
        int code = code(text);
        if (code < 100 || code > 599) {
            return Optional.empty();
        }
        return Optional.of(
                switch (code / 100) {
                    case 5 -> SpanOutcome.FAILED;
                    case 4 -> code == 499 ? SpanOutcome.CANCELLED : SpanOutcome.REFUSED;
                    default -> SpanOutcome.OK;
                });
    }

    /** What the number or name of a gRPC status means; empty if the text is neither. */
    public static Optional<SpanOutcome> ofRpcStatus(String text) {
        return switch (rpcStatusName(text).toUpperCase(Locale.ROOT)) {
            case "OK" -> Optional.of(SpanOutcome.OK);
            case "CANCELLED", "CANCELED" -> Optional.of(SpanOutcome.CANCELLED);
            // google/rpc/code.proto maps these to HTTP 4xx.
            case "INVALID_ARGUMENT",
                    "NOT_FOUND",
                    "ALREADY_EXISTS",
                    "PERMISSION_DENIED",
                    "RESOURCE_EXHAUSTED",
                    "FAILED_PRECONDITION",
                    "ABORTED",
                    "OUT_OF_RANGE",
                    "UNAUTHENTICATED" ->
                    Optional.of(SpanOutcome.REFUSED);
            case String name ->
                    GRPC_CODES.contains(name) ? Optional.of(SpanOutcome.FAILED) : Optional.empty();
        };
    }

    /** Whether the statuses of an {@link #RPC_SYSTEM} are those of gRPC; true if none is named. */
    public static boolean hasGrpcStatuses(String system) {
        String name = system.toLowerCase(Locale.ROOT);
        return name.isEmpty() || name.contains("grpc") || name.startsWith("connect");
    }

    /** The name for the number of a gRPC status; any other text is returned as it is. */
    public static String rpcStatusName(String text) {
        int number = code(text);
        return number >= 0 && number < GRPC_CODES.size() ? GRPC_CODES.get(number) : text;
    }

    /** A number of up to three digits; -1 for any other text. */
    private static int code(String text) {
        return !text.isEmpty()
                        && text.length() <= 3
                        && text.chars().allMatch(c -> c >= '0' && c <= '9')
                ? Integer.parseInt(text)
                : -1;
    }

    /** Whether an event of this name reports an error, as "exception" and "job failed" do. */
    public static boolean isFailureEvent(String name) {
        return FAILURE_EVENT.matcher(name).find();
    }

    /** Whether a value of a {@link #RESULT} reports an error. */
    public static boolean isFailedResult(String value) {
        return FAILED_RESULT.matcher(value).matches();
    }

    /** Returns the path of a URL or of a request's target, without its query and fragment. */
    public static String pathOf(String target) {
        Matcher url = URL_PARTS.matcher(target);
        return url.lookingAt() ? url.group(2) : target.split("[?#]", 2)[0];
    }
}
