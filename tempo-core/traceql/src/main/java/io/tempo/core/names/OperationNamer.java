package io.tempo.core.names;

import static io.tempo.core.names.NameDictionary.NONE;

import com.google.common.collect.ImmutableSortedSet;

import io.tempo.core.columns.CallParents;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.SemanticConventions;
import io.tempo.core.traceql.SpanKind;

import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.IntBinaryOperator;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Names the operations of a table's spans: what a span does, without anything that differs from
 * request to request.
 *
 * <ul>
 *   <li>A query in SQL is named by its {@linkplain SqlStatementNamer statement}. If that was cut
 *       before its table, the query's summary or the span's name tells the table.
 *   <li>A server span whose name is only an HTTP method also gets its route, or else the longest
 *       route of the spans that handle the request below it.
 *   <li>A span that Express names only "request handler" gets its route.
 *   <li>A GraphQL operation whose span has only a general name, such as "query", gets its type and
 *       its own name. In the same way, "tools/call" of MCP gets its tool.
 *   <li>Any other span has its {@linkplain MessageNormalizer#ofName masked} name. Values that the
 *       semantic conventions define as low-cardinality, such as a model or a {@linkplain RouteNamer
 *       route}, are not masked. The other such values are agents, tools, query summaries, stored
 *       procedures, RPC methods and templates. The span must have the value as an attribute.
 * </ul>
 *
 * <p>Not thread-safe.
 */
public final class OperationNamer {

    /**
     * The columns that naming an operation usually needs, so that callers can fetch them in
     * advance.
     */
    public static final List<TableColumn> COLUMNS =
            Stream.<TableColumn>concat(
                            Stream.of(StringField.SPAN_NAME, NumberField.SPAN_KIND),
                            Stream.of(
                                            SemanticConventions.STATEMENT,
                                            SemanticConventions.DATABASE_SYSTEM,
                                            SemanticConventions.PATH_TEMPLATE,
                                            SemanticConventions.NAME_PARTS)
                                    .flatMap(List::stream)
                                    .map(key ->
                                            new TableColumn.Attribute(
                                                    AttributeScope.SPAN, key, true)))
                    .toList();

    /**
     * Matches a span name that is only an HTTP method. QUERY, TRACE and CONNECT count only in
     * capitals or after "HTTP", because GraphQL and database drivers use these words in lower case.
     */
    private static final Pattern ONLY_METHOD =
            Pattern.compile(
                    "(?i)(HTTP )?(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS)|HTTP"
                            + "|(HTTP |(?-i)(?=[A-Z]+$))(QUERY|TRACE|CONNECT)");

    private static final String HANDLER = "request handler";
    private static final String TOOL_CALL = "tools/call";

    /** The names that instrumentations give to the spans of all GraphQL operations. */
    private static final Set<String> GRAPHQL_NAMES =
            Stream.of("query", "mutation", "subscription", "execute", "execute_query", "operation")
                    .flatMap(word -> Stream.of(word, "graphql." + word, "graphql " + word))
                    .collect(
                            ImmutableSortedSet.toImmutableSortedSet(String.CASE_INSENSITIVE_ORDER));

    /** Separates the values of several attributes when they are joined into one text. */
    private static final String SEPARATOR = "\0";

    /**
     * The most ancestors that are searched for the server span of a route. This bounds the work,
     * also if parents form a cycle.
     */
    private static final int MAX_ROUTE_DEPTH = 32;

    private final TraceTable table;
    private final NameDictionary names = new NameDictionary();
    private final long[] kinds;
    private final int[] sentNames;
    private final IntUnaryOperator maskedNames;
    private final IntUnaryOperator methods;
    private final IntUnaryOperator generalNames;
    private final IntUnaryOperator graphQlTypes;
    private final IntUnaryOperator graphQlNames;
    private final IntUnaryOperator tools;
    private final IntUnaryOperator systems;
    private final IntUnaryOperator statements;
    private final IntUnaryOperator statementsByWords;
    private final IntUnaryOperator summaries;
    private final IntUnaryOperator routes;
    private final IntUnaryOperator templates;
    private final List<IntUnaryOperator> nameParts;
    private final IntBinaryOperator withParts;
    private final IntBinaryOperator withTable;
    private final IntBinaryOperator joined = names.combining((a, b) -> a + SEPARATOR + b);
    private final IntBinaryOperator withRoute =
            names.combining((method, route) -> (method + " " + route).strip());

    /**
     * Tells whether a span name has ids or other values that {@link MessageNormalizer} replaces.
     * The name is given by its position in the column's dictionary.
     */
    private final IntPredicate isChanged;

    /**
     * Tells whether an SQL statement was truncated before the name of its table. The statement is
     * given by its id in {@link #names}.
     */
    private final IntPredicate lacksTable =
            once(id -> SqlStatementNamer.lacksTable(names.text(id)));

    /**
     * For each server span, the id of the longest route among the spans below it; null until a
     * server span lacks a route of its own.
     */
    private int[] routesBelow;

    /** Returns the object that names the operations of a table's spans. */
    public static OperationNamer of(TraceTable table) {
        return table.isShared()
                ? new OperationNamer(table)
                : table.derived(OperationNamer.class, () -> new OperationNamer(table));
    }

    private OperationNamer(TraceTable table) {
        this.table = table;
        StringColumn sent = table.strings(StringField.SPAN_NAME);
        kinds = table.numbers(NumberField.SPAN_KIND);
        sentNames = sent.ids();
        maskedNames = names.mapping(sent.strings(), MessageNormalizer::ofName);
        isChanged =
                once(position ->
                        !names.text(maskedNames.applyAsInt(position))
                                .equals(sent.strings().text(position)));
        methods = names.mapping(sent.strings(), name -> isOnlyMethod(name) ? name : "");
        generalNames =
                names.mapping(
                        sent.strings(),
                        name ->
                                name.equals(HANDLER)
                                                || name.equals(TOOL_CALL)
                                                || GRAPHQL_NAMES.contains(name)
                                        ? name
                                        : "");
        graphQlTypes =
                attribute(
                        List.of(SemanticConventions.GRAPHQL_TYPE),
                        type -> MessageNormalizer.ofName(type.toLowerCase(Locale.ROOT)));
        graphQlNames =
                attribute(List.of(SemanticConventions.GRAPHQL_NAME), MessageNormalizer::ofName);
        tools = attribute(List.of("gen_ai.tool.name", "mcp.tool.name"), MessageNormalizer::ofName);
        systems = attribute(SemanticConventions.DATABASE_SYSTEM, KnownSystems::nameOf);
        statements = attribute(SemanticConventions.STATEMENT, SqlStatementNamer::nameOf);
        statementsByWords =
                attribute(
                        SemanticConventions.STATEMENT,
                        text ->
                                SqlStatementNamer.isSql(text)
                                        ? SqlStatementNamer.nameOf(text)
                                        : "");
        summaries =
                attribute(
                        SemanticConventions.QUERY_SUMMARY,
                        text -> MessageNormalizer.cut(text, MessageNormalizer.MAX_LENGTH));
        routes = attribute(SemanticConventions.ROUTE, RouteNamer::nameOf);
        templates = attribute(SemanticConventions.PATH_TEMPLATE, text -> text);
        nameParts =
                SemanticConventions.NAME_PARTS.stream()
                        .map(key -> attribute(List.of(key), text -> text))
                        .toList();
        withParts = names.combining(sent.strings(), OperationNamer::withParts);
        withTable = names.combining(OperationNamer::withTable);
    }

    /** Returns a form of a test that runs only once for each number, and remembers the result. */
    private static IntPredicate once(IntPredicate test) {
        BitSet tested = new BitSet();
        BitSet passed = new BitSet();
        return number -> {
            if (!tested.get(number)) {
                tested.set(number);
                passed.set(number, test.test(number));
            }
            return passed.get(number);
        };
    }

    /**
     * Replaces the ids in a span's name by placeholders, except within the values of attributes
     * that are known to have few values, such as an AI model.
     *
     * @param values the template of the path, which may be "", and then the other protected values,
     *     joined by {@link #SEPARATOR}
     */
    private static String withParts(String name, String values) {
        String[] texts = values.split(SEPARATOR, SemanticConventions.NAME_PARTS.size() + 1);
        MessageNormalizer.Part[] parts = new MessageNormalizer.Part[texts.length];
        Arrays.setAll(
                parts,
                i ->
                        new MessageNormalizer.Part(
                                texts[i], i == 0 ? RouteNamer.nameOf(texts[i]) : texts[i]));
        // The longest part goes first, since the name of one AI model can begin with that of
        // another.
        Arrays.sort(parts, Comparator.comparingInt(part -> -part.sent().length()));
        return MessageNormalizer.ofName(name, parts);
    }

    /**
     * Uses a span's name to name an SQL statement that was truncated before the name of its table.
     * Spans have names such as "SELECT orders", but also only "SELECT", or the name of their
     * database.
     */
    private static String withTable(String statement, String name) {
        if (name.isEmpty() || statement.regionMatches(true, 0, name, 0, name.length())) {
            return statement;
        }
        return name.regionMatches(true, 0, "select ", 0, "select ".length())
                ? name
                : MessageNormalizer.cut(name + ": " + statement, MessageNormalizer.MAX_LENGTH);
    }

    private IntUnaryOperator attribute(List<String> keys, UnaryOperator<String> function) {
        return names.attribute(table, AttributeScope.SPAN, keys, function);
    }

    /** Whether a name is an HTTP method and nothing else. */
    public static boolean isOnlyMethod(String name) {
        return ONLY_METHOD.matcher(name).matches();
    }

    /** The TraceQL conditions for the spans of an operation, by the service's full name. */
    public static String condition(String service, String operation) {
        return ServiceNamer.condition(service)
                + " && span:operation = "
                + MessageNormalizer.literal(operation);
    }

    public String of(int span) {
        return names.text(idOf(span));
    }

    /** The operation of each span. */
    public StringColumn column() {
        int[] ids = new int[table.spanCount()];
        Arrays.setAll(ids, this::idOf);
        return new StringColumn(ids, names.strings());
    }

    /**
     * Returns a number for the name of a span's operation, which is equal for equal names. The name
     * is computed when it is first needed.
     */
    public int idOf(int span) {
        if (kinds[span] != SpanKind.SERVER.code()) {
            int statement = statement(span);
            if (statement == NONE) {
                int general = generalNames.applyAsInt(sentNames[span]);
                return names.text(general).equals(HANDLER)
                        ? withRoute.applyAsInt(general, routes.applyAsInt(span))
                        : maskedName(span);
            }
            if (!lacksTable.test(statement)) {
                return statement;
            }
            int summary = summaries.applyAsInt(span);
            return summary != NONE ? summary : withTable.applyAsInt(statement, maskedName(span));
        }
        int method = methods.applyAsInt(sentNames[span]);
        if (method == NONE) {
            return maskedName(span);
        }
        int route = routes.applyAsInt(span);
        return withRoute.applyAsInt(method, route != NONE ? route : routesBelow()[span]);
    }

    private int statement(int span) {
        return switch (KnownSystems.languageOf(names.text(systems.applyAsInt(span)))) {
            case SQL -> statements.applyAsInt(span);
            case OTHER -> NONE;
            case UNKNOWN -> statementsByWords.applyAsInt(span);
        };
    }

    /**
     * The id of a span's name after {@link MessageNormalizer} has replaced its ids and numbers. The
     * attributes whose values must stay in the name are read only if anything was replaced.
     */
    private int maskedName(int span) {
        int general = generalNames.applyAsInt(sentNames[span]);
        if (general != NONE && names.text(general).equals(TOOL_CALL)) {
            return withRoute.applyAsInt(general, tools.applyAsInt(span));
        }
        if (general != NONE && graphQlTypes.applyAsInt(span) != NONE) {
            return withRoute.applyAsInt(
                    graphQlTypes.applyAsInt(span), graphQlNames.applyAsInt(span));
        }
        int masked = maskedNames.applyAsInt(sentNames[span]);
        if (!isChanged.test(sentNames[span])) {
            return masked;
        }
        int values = templates.applyAsInt(span);
        for (int i = 0; i < nameParts.size(); i++) {
            int part = nameParts.get(i).applyAsInt(span);
            values = part == NONE ? values : joined.applyAsInt(values, part);
        }
        return values == NONE ? masked : withParts.applyAsInt(sentNames[span], values);
    }

    private int[] routesBelow() {
        if (routesBelow != null) {
            return routesBelow;
        }
        routesBelow = new int[table.spanCount()];
        int[] parents = null;
        for (int span = 0; span < routesBelow.length; span++) {
            int route = isInner(span) ? routes.applyAsInt(span) : NONE;
            if (route == NONE) {
                continue;
            }
            parents = parents == null ? CallParents.of(table) : parents;
            int above = parents[span];
            for (int depth = 0; above >= 0 && isInner(above) && depth < MAX_ROUTE_DEPTH; depth++) {
                above = parents[above];
            }
            if (above >= 0 && isMoreSpecific(names.text(route), names.text(routesBelow[above]))) {
                routesBelow[above] = route;
            }
        }
        return routesBelow;
    }

    private boolean isInner(int span) {
        return kinds[span] == SpanKind.INTERNAL.code()
                || kinds[span] == SpanKind.UNSPECIFIED.code();
    }

    /**
     * Whether a route is longer than another; ties go by alphabetical order. The longest route is
     * the handler's, since middleware has only the beginning of a route, or a wildcard.
     */
    private static boolean isMoreSpecific(String route, String other) {
        return route.length() == other.length()
                ? route.compareTo(other) > 0
                : route.length() > other.length();
    }
}
