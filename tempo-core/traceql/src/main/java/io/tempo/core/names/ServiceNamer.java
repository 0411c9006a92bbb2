package io.tempo.core.names;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.otlp.KeyValues;

import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntBinaryOperator;
import java.util.function.IntUnaryOperator;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Names the services of a table. A {@code service.name} is unique only within its {@code
 * service.namespace}, so the <em>full name</em> is {@code namespace/name}, or only the name without
 * a namespace. In both parts, {@code %} and {@code /} are escaped as in URLs. API responses have
 * the {@linkplain #shortener short name}. Not thread-safe.
 */
public final class ServiceNamer {

    private static final String NAMESPACE = "service.namespace";

    /** The columns that are read. */
    public static final List<TableColumn> COLUMNS =
            List.of(
                    new TableColumn.Attribute(
                            AttributeScope.RESOURCE, TraceTable.SERVICE_NAME, true),
                    new TableColumn.Attribute(AttributeScope.RESOURCE, NAMESPACE, true));

    private final NameDictionary names = new NameDictionary();
    private final int[] resources;
    private final int[] byResource;

    /** Reads the services of a table, in time linear in the number of its resources. */
    public ServiceNamer(TraceTable table) {
        IntUnaryOperator name = attribute(table, TraceTable.SERVICE_NAME);
        IntUnaryOperator namespace = attribute(table, NAMESPACE);
        IntBinaryOperator full = names.combining(ServiceNamer::fullName);
        resources = table.spanResource();
        byResource = new int[table.resourceCount()];
        Arrays.setAll(
                byResource,
                one -> full.applyAsInt(namespace.applyAsInt(one), name.applyAsInt(one)));
    }

    private IntUnaryOperator attribute(TraceTable table, String key) {
        return names.attribute(table, AttributeScope.RESOURCE, List.of(key), text -> text);
    }

    /**
     * The id of a span's service, equal for all spans of one service; {@link NameDictionary#NONE}
     * if the service has no name.
     */
    public int idOf(int span) {
        return byResource[resources[span]];
    }

    /** The full name of a span's service; "" if it has none. */
    public String of(int span) {
        return names.text(idOf(span));
    }

    /**
     * A column that has, in the row of each span, the full name of the service of another span,
     * such as its parent.
     *
     * @param other gives the other span for each span, or -1 for the value ""
     */
    public StringColumn column(int spanCount, IntUnaryOperator other) {
        int[] ids = new int[spanCount];
        for (int span = 0; span < spanCount; span++) {
            int named = other.applyAsInt(span);
            ids[span] = named < 0 ? NameDictionary.NONE : idOf(named);
        }
        return new StringColumn(ids, names.strings());
    }

    /** The full name of the service with these attributes of a resource. */
    public static String of(List<KeyValue> resource) {
        return fullName(
                KeyValues.text(resource, NAMESPACE),
                KeyValues.text(resource, TraceTable.SERVICE_NAME));
    }

    private static String fullName(String namespace, String name) {
        return namespace.isEmpty() || name.isEmpty()
                ? escaped(name)
                : escaped(namespace) + "/" + escaped(name);
    }

    private static String escaped(String part) {
        return part.replace("%", "%25").replace("/", "%2F");
    }

    /** The {@code service.name} in a full name. */
    public static String nameIn(String fullName) {
        return fullName.substring(fullName.indexOf('/') + 1)
                .replace("%2F", "/")
                .replace("%25", "%");
    }

    /** The {@code service.namespace} in a full name; "" if it has none. */
    public static String namespaceIn(String fullName) {
        return nameIn(fullName.substring(0, Math.max(0, fullName.indexOf('/'))));
    }

    public static boolean hasNamespace(String fullName) {
        return fullName.contains("/");
    }

    /**
     * Returns a function from {@code namespace/name} to the name that users see. That is {@code
     * service.name}, unless two of the given services share it; these keep their full names.
     */
    public static UnaryOperator<String> shortener(Collection<String> fullNames) {
        Map<String, Long> uses =
                Set.copyOf(fullNames).stream()
                        .collect(
                                Collectors.groupingBy(ServiceNamer::nameIn, Collectors.counting()));
        return full -> uses.getOrDefault(nameIn(full), 0L) > 1 ? full : nameIn(full);
    }

    /**
     * The TraceQL condition for the spans of a service. For a service without a namespace the
     * condition tests {@code resource.service.name}, which indexes can answer, and so it also finds
     * that name in any namespace.
     */
    public static String condition(String fullName) {
        return hasNamespace(fullName)
                ? "span:service = " + MessageNormalizer.literal(fullName)
                : "resource.service.name = " + MessageNormalizer.literal(nameIn(fullName));
    }
}
