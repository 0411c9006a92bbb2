package io.tempo.core.names;

import static io.tempo.core.names.NameList.NONE;

import io.tempo.core.columns.ParentResolver;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.Conventions;
import io.tempo.core.traceql.SpanKind;

import java.util.Arrays;
import java.util.List;
import java.util.function.IntBinaryOperator;
import java.util.function.IntUnaryOperator;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Names the operations of a table's spans: what a span does, without anything that differs from
 * request to request.
 *
 * <ul>
 *   <li>A query in SQL is named by its {@linkplain Statements statement}.
 *   <li>A server span whose name is only an HTTP method also gets its route, or else the longest
 *       route of the spans that handle the request below it.
 *   <li>Any other span has its {@linkplain Masks#ofName masked} name.
 * </ul>
 *
 * <p>Not thread-safe.
 */
public final class Operations {

    /** The columns that are usually read. */
    public static final List<TableColumn> COLUMNS =
            Stream.<TableColumn>concat(
                            Stream.of(StringField.SPAN_NAME, NumberField.SPAN_KIND),
                            Stream.of(Conventions.STATEMENT, Conventions.ROUTE)
                                    .flatMap(List::stream)
                                    .map(
                                            key ->
                                                    new TableColumn.Attribute(
                                                            AttributeScope.SPAN, key, true)))
                    .toList();

    private static final Pattern ONLY_METHOD =
            Pattern.compile("(?i)(HTTP )?(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS)|HTTP");

    /** Bounds the work for a route, and for parents that form a cycle. */
    private static final int MAX_ROUTE_DEPTH = 32;

    private final TraceTable table;
    private final NameList names = new NameList();
    private final long[] kinds;
    private final int[] sentNames;
    private final IntUnaryOperator maskedNames;
    private final IntUnaryOperator methods;
    private final IntUnaryOperator statements;
    private final IntUnaryOperator routes;
    private final IntBinaryOperator withRoute =
            names.combining((method, route) -> (method + " " + route).strip());

    /** By server span; null until one lacks a route of its own. */
    private int[] routesBelow;

    /** The operations of a table. */
    public static Operations of(TraceTable table) {
        return table.isShared()
                ? new Operations(table)
                : table.derived(Operations.class, () -> new Operations(table));
    }

    private Operations(TraceTable table) {
        this.table = table;
        StringColumn sent = table.strings(StringField.SPAN_NAME);
        kinds = table.numbers(NumberField.SPAN_KIND);
        sentNames = sent.ids();
        maskedNames = names.mapping(sent.strings(), Masks::ofName);
        methods = names.mapping(sent.strings(), name -> isOnlyMethod(name) ? name : "");
        statements = attribute(Conventions.STATEMENT, Statements::nameOf);
        routes = attribute(Conventions.ROUTE, Masks::ofName);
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
        return Services.condition(service) + " && span:operation = " + Masks.literal(operation);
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

    /** The same for the spans of one operation. Only what is asked for is named. */
    public int idOf(int span) {
        if (kinds[span] != SpanKind.SERVER.code()) {
            int statement = statements.applyAsInt(span);
            return statement != NONE ? statement : maskedNames.applyAsInt(sentNames[span]);
        }
        int method = methods.applyAsInt(sentNames[span]);
        if (method == NONE) {
            return maskedNames.applyAsInt(sentNames[span]);
        }
        int route = routes.applyAsInt(span);
        return withRoute.applyAsInt(method, route != NONE ? route : routesBelow()[span]);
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
            parents = parents == null ? ParentResolver.parentsOf(table) : parents;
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

    /** Middleware has the beginning of a route, or a wildcard. */
    private static boolean isMoreSpecific(String route, String other) {
        return route.length() == other.length()
                ? route.compareTo(other) > 0
                : route.length() > other.length();
    }
}
