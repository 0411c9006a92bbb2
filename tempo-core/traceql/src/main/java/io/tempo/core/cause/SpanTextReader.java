package io.tempo.core.cause;

import io.tempo.core.calls.ProxyDetector;
import io.tempo.core.calls.ProxyRole;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.columns.SpanWeights;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.Texts;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.AttributeColumn;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.SemanticConventions;
import io.tempo.core.model.ValueType;
import io.tempo.core.names.DependencyNamer;
import io.tempo.core.names.NameDictionary;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.names.RequestBodyOperations;
import io.tempo.core.names.ServiceNamer;
import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.Position;
import io.tempo.core.traceql.Scope;
import io.tempo.core.traceql.Static;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Reads the names, codes and other texts that describe the spans of a table, from the attributes
 * that {@link SemanticConventions} lists. Not thread-safe.
 */
final class SpanTextReader {

    /** The most keys that are tried for one purpose. More of them can only contain IDs. */
    private static final int MAX_KEYS = 256;

    /**
     * The attribute keys that {@link #readAhead} fetches. A key that is missing here is still read,
     * but costs another round trip to object storage.
     */
    private static final Set<String> DESCRIBING_KEYS =
            Stream.of(
                            SemanticConventions.ERROR_CODE,
                            SemanticConventions.ERROR_MESSAGE,
                            SemanticConventions.HOST,
                            SemanticConventions.PORT,
                            SemanticConventions.IP_ADDRESS,
                            SemanticConventions.IP_PORT,
                            SemanticConventions.MESSAGING_SYSTEM,
                            SemanticConventions.DATABASE_SYSTEM,
                            SemanticConventions.DATABASE_NAME,
                            SemanticConventions.HOST_HEADER,
                            SemanticConventions.MODEL_PROVIDER,
                            SemanticConventions.NAME_PARTS,
                            SemanticConventions.PATH_TEMPLATE,
                            SemanticConventions.RPC_SYSTEM,
                            SemanticConventions.MESSAGE_ID,
                            SemanticConventions.PARTITION,
                            SemanticConventions.URL,
                            SemanticConventions.PATH,
                            SemanticConventions.STATEMENT,
                            SemanticConventions.BODY_OPERATION,
                            List.of(
                                    "exception.type",
                                    LogRecordSpans.SEVERITY,
                                    "error.kind",
                                    "error.object",
                                    "message",
                                    "level"))
                    .flatMap(List::stream)
                    .collect(Collectors.toUnmodifiableSet());

    private static final int MAX_MENTIONS = 4096;

    private static final String GRPC = "gRPC";

    private static final List<String> GRAPHQL_TYPE = List.of(SemanticConventions.GRAPHQL_TYPE);

    private static final Pattern WORK_FAILED =
            Pattern.compile(
                    "(?i)((job|task|message|request|workflow|processing)["
                            + " ._-])?(fail(ed|ure)|error)");

    private static final Pattern REASON_KEY = Pattern.compile("(.*[._])?(reason|message|error)");

    private final TraceTable table;
    private Texts names;
    private BackgroundTraceDetector background;
    private ProxyDetector proxies;
    private RequestBodyOperations bodyOperations;
    private SpanWeights weights;
    private ServiceNamer services;
    private OperationNamer operations;
    private DependencyNamer dependencies;
    private boolean hasReadAhead;
    private List<String> reasonKeys;
    private List<String> markKeys;

    /**
     * Caches which of several alternative attribute keys, such as {@code http.status_code} and
     * {@code http.response.status_code}, the table has. Most are absent, and asking the table again
     * for each span would be slow.
     */
    private final Map<List<String>, List<String>> presentKeys = new HashMap<>();

    private final Map<Mention, Boolean> mentions = new HashMap<>();

    private record Mention(String text, Pattern words) {}

    /** The cached TraceQL names of the attributes of spans and of events, by key. */
    private final Map<String, String> spanFields = new HashMap<>();

    private final Map<String, String> eventFields = new HashMap<>();

    /**
     * The value of a field as text.
     *
     * @param field the field's name in TraceQL
     */
    record Value(String field, String text, boolean isNumber) {

        static final Value ABSENT = new Value("", "", false);

        boolean isPresent() {
            return !text.isEmpty();
        }

        /** The TraceQL condition that selects this value. */
        String condition() {
            return field + " = " + (isNumber ? text : new Static.StringValue(text).text());
        }
    }

    SpanTextReader(TraceTable table) {
        this.table = table;
    }

    /**
     * If the table is in a bucket, fetches the columns that describe calls and errors in one round
     * of requests.
     */
    void readAhead() {
        if (hasReadAhead || !table.isRemote()) {
            return;
        }
        hasReadAhead = true;
        List<TableColumn> columns =
                new ArrayList<>(
                        List.of(
                                StringField.SPAN_OUTCOME,
                                StringField.SPAN_STATUS_MESSAGE,
                                StringField.EVENT_NAME,
                                StringField.LINK_SPAN_ID));
        columns.addAll(BackgroundTraceDetector.COLUMNS);
        for (AttributeScope scope : List.of(AttributeScope.SPAN, AttributeScope.EVENT)) {
            for (String key : table.attributeKeys(scope, DESCRIBING_KEYS::contains, MAX_KEYS)) {
                columns.add(new TableColumn.Attribute(scope, key, true));
            }
        }
        table.readAhead(columns);
    }

    /**
     * Whether a text has a match of a pattern. Results are cached, because an outage repeats the
     * same texts very often.
     */
    boolean mentions(String text, Pattern words) {
        if (mentions.size() > MAX_MENTIONS) {
            mentions.clear();
        }
        return !text.isEmpty()
                && mentions.computeIfAbsent(
                        new Mention(text, words), _ -> words.matcher(text).find());
    }

    /** The name of a span as it was sent, with any ids and numbers in it. */
    String name(int span) {
        StringColumn column = table.strings(StringField.SPAN_NAME);
        if (names == null) {
            names = new Texts(column.strings());
        }
        return names.get(column.ids()[span]);
    }

    String operation(int span) {
        if (operations == null) {
            operations = OperationNamer.of(table);
        }
        return operations.of(span);
    }

    /** The full name of a span's service, with its namespace. */
    String service(int span) {
        if (services == null) {
            services = new ServiceNamer(table);
        }
        return services.of(span);
    }

    Value statusMessage(int span) {
        StringColumn column = table.strings(StringField.SPAN_STATUS_MESSAGE);
        String text = column.strings().text(column.ids()[span]);
        return text.isBlank() ? Value.ABSENT : new Value("statusMessage", text, false);
    }

    Value httpStatusValue(int span) {
        Value status = ofSpan(span, SemanticConventions.HTTP_STATUS);
        return status.isPresent()
                        || !ofSpan(span, List.of(SemanticConventions.MICROMETER_OUTCOME))
                                .isPresent()
                ? status
                : ofSpan(span, List.of(SemanticConventions.MICROMETER_STATUS));
    }

    /** The HTTP status; 0 if there is none. */
    int httpStatus(int span) {
        String code = httpStatusValue(span).text();
        return SemanticConventions.ofHttpStatus(code).isPresent() ? Integer.parseInt(code) : 0;
    }

    Value grpcStatusValue(int span) {
        return ofSpan(span, SemanticConventions.RPC_STATUS);
    }

    /** The name of the gRPC status, or the code of another RPC system; "" if there is none. */
    String grpcStatus(int span) {
        String code = grpcStatusValue(span).text();
        return code.isEmpty() || !rpcSystem(span).equals(GRPC)
                ? code
                : SemanticConventions.rpcStatusName(code);
    }

    String rpcSystem(int span) {
        String system = ofSpan(span, SemanticConventions.RPC_SYSTEM).text();
        return SemanticConventions.hasGrpcStatuses(system) ? GRPC : system;
    }

    /**
     * An id of the message that a span handles, equal for all attempts at that message; "" if the
     * span names none.
     */
    String messageId(int span) {
        String id = ofSpan(span, SemanticConventions.MESSAGE_ID).text();
        return id.isEmpty() ? "" : ofSpan(span, SemanticConventions.PARTITION).text() + "/" + id;
    }

    /**
     * Returns a substitute for a missing message id, by which the messages of one batch can be told
     * apart. It is made of the span's attributes that may identify a message, and of its first
     * link; "" if the span has neither.
     */
    String messageMark(int span) {
        if (markKeys == null) {
            markKeys =
                    table
                            .attributeKeys(
                                    AttributeScope.SPAN,
                                    SemanticConventions.MESSAGE_MARK.asMatchPredicate(),
                                    MAX_KEYS)
                            .stream()
                            .sorted()
                            .toList();
        }
        StringJoiner mark = new StringJoiner("/");
        markKeys.stream()
                .map(key -> first(AttributeScope.SPAN, span, List.of(key)))
                .filter(Value::isPresent)
                .forEach(value -> mark.add(value.text()));
        int link = table.spanLinkStart()[span];
        if (link < table.spanLinkStart()[span + 1]) {
            StringColumn linked = table.strings(StringField.LINK_SPAN_ID);
            mark.add(HexFormat.of().formatHex(linked.strings().get(linked.ids()[link])));
        }
        return mark.toString();
    }

    ProxyRole proxyRole(int span) {
        return proxies().roleOf(span);
    }

    /** Whether more than its name says that a span is a proxy's. */
    boolean isProxyProcess(int span) {
        return proxies().ofProcess(span) != ProxyRole.NONE;
    }

    private ProxyDetector proxies() {
        if (proxies == null) {
            proxies = new ProxyDetector(table);
        }
        return proxies;
    }

    /**
     * The {@linkplain RequestBodyOperations operation} that a server span executes; {@link
     * SpanTree#NONE} without one.
     */
    int bodyOperation(int span) {
        if (bodyOperations == null) {
            bodyOperations = new RequestBodyOperations(table);
        }
        return bodyOperations.operationOf(span);
    }

    boolean isGraphQl(int span) {
        return ofSpan(span, GRAPHQL_TYPE).isPresent();
    }

    boolean isBackground(int trace) {
        return background().isTrace(trace);
    }

    boolean isOnDevice(int span) {
        return background().isOnDevice(span);
    }

    private BackgroundTraceDetector background() {
        if (background == null) {
            background = new BackgroundTraceDetector(table);
        }
        return background;
    }

    /**
     * Returns whether a span has an HTTP or gRPC status that shows that a response arrived. gRPC's
     * {@code CANCELLED} and {@code DEADLINE_EXCEEDED} do not count, because a caller that gives up
     * sets them itself.
     */
    boolean hasResponse(int span) {
        String grpc = grpcStatus(span);
        return grpc.isEmpty()
                ? httpStatus(span) != 0
                : !grpc.equals("CANCELLED") && !grpc.equals("DEADLINE_EXCEEDED");
    }

    /** The text of a database query; "" for other spans. */
    String statement(int span) {
        return ofSpan(span, SemanticConventions.STATEMENT).text();
    }

    /**
     * Whether a span is an operation, as in GraphQL, whose errors are sent in the body of a
     * successful response.
     */
    boolean answersInBody(int span) {
        return ofSpan(span, SemanticConventions.BODY_OPERATION).isPresent();
    }

    /** How many spans this span stands for; see {@link SpanWeights}. */
    double adjustedCount(int span) {
        if (weights == null) {
            weights = new SpanWeights(table);
        }
        return weights.of(span);
    }

    Value host(int span) {
        return ofSpan(span, SemanticConventions.HOST);
    }

    /** The dependency that a span calls; "" if it is not known. */
    String peer(int span) {
        if (dependencies == null) {
            dependencies = new DependencyNamer(table, new NameDictionary());
        }
        return dependencies.of(span);
    }

    /** The path of an HTTP call, without its query; "" if it is not known. */
    String path(int span) {
        String path = urlPart(span, 2);
        if (!path.isEmpty()) {
            return path;
        }
        String target = ofSpan(span, SemanticConventions.PATH).text();
        return target.contains("?") ? target.substring(0, target.indexOf('?')) : target;
    }

    private String urlPart(int span, int group) {
        Matcher url =
                SemanticConventions.URL_PARTS.matcher(ofSpan(span, SemanticConventions.URL).text());
        return url.lookingAt() ? url.group(group) : "";
    }

    /**
     * The value of the first of some attributes that a span has; {@link Value#ABSENT} if it has
     * none.
     */
    Value ofSpan(int span, List<String> keys) {
        List<String> present =
                presentKeys.computeIfAbsent(
                        keys,
                        _ ->
                                keys.stream()
                                        .filter(key ->
                                                table.attribute(AttributeScope.SPAN, key) != null)
                                        .toList());
        return first(AttributeScope.SPAN, span, present);
    }

    /**
     * The value of the first of some attributes that an event has; {@link Value#ABSENT} if it has
     * none.
     */
    Value ofEvent(int event, String... keys) {
        return first(AttributeScope.EVENT, event, List.of(keys));
    }

    /**
     * Returns the error text of an event from an attribute that no semantic convention defines,
     * such as {@code reason} or {@code job.error}; {@link Value#ABSENT} if there is none.
     */
    Value reasonOf(int event) {
        if (reasonKeys == null) {
            reasonKeys =
                    table
                            .attributeKeys(
                                    AttributeScope.EVENT, REASON_KEY.asMatchPredicate(), MAX_KEYS)
                            .stream()
                            .sorted()
                            .toList();
        }
        return first(AttributeScope.EVENT, event, reasonKeys);
    }

    /** Whether an event of the span says that its work as a whole failed, as "job failed" does. */
    boolean saysThatWorkFailed(int span) {
        return IntStream.rangeClosed(firstEvent(span), lastEvent(span))
                .anyMatch(event -> WORK_FAILED.matcher(eventName(event)).matches());
    }

    int firstEvent(int span) {
        return table.spanEventStart()[span];
    }

    int lastEvent(int span) {
        return table.spanEventStart()[span + 1] - 1;
    }

    /** Whether an event of a real span was a log record; see {@link LogRecordSpans#isEvent}. */
    boolean isLogged(int event) {
        return LogRecordSpans.isEvent(table, event);
    }

    long nanosSinceStart(int event) {
        return table.numbers(TraceTable.NumberField.EVENT_TIME_SINCE_START)[event];
    }

    String eventName(int event) {
        StringColumn column = table.strings(StringField.EVENT_NAME);
        return column.strings().text(column.ids()[event]);
    }

    private String fieldOf(AttributeScope scope, String key) {
        Scope written = scope == AttributeScope.SPAN ? Scope.SPAN : Scope.EVENT;
        return (written == Scope.SPAN ? spanFields : eventFields)
                .computeIfAbsent(
                        key,
                        _ -> new FieldExpression.Attribute(written, key, Position.NONE).text());
    }

    private Value first(AttributeScope scope, int owner, List<String> keys) {
        for (String key : keys) {
            AttributeColumn column = table.attribute(scope, key);
            byte type = column == null ? ValueType.NIL : column.types()[owner];
            long value = type == ValueType.NIL ? 0 : column.values()[owner];
            boolean isNumber = ValueType.isWhole(type, value);
            if (type == ValueType.STRING || isNumber) {
                String text =
                        isNumber
                                ? Long.toString(ValueType.whole(type, value))
                                : column.strings().text((int) value);
                if (!text.isBlank()) {
                    return new Value(fieldOf(scope, key), text, isNumber);
                }
            }
        }
        return Value.ABSENT;
    }
}
