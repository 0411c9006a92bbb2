package io.tempo.core.facts;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;

import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.names.MessageNormalizer;
import io.tempo.core.names.NameDictionary;

import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The environment in which a service runs, and its version. Each is "" if the service's resource
 * attributes do not state it.
 *
 * @param environment such as {@code production}
 */
public record Deployment(String environment, String version) {

    public static final Deployment UNKNOWN = new Deployment("", "");

    private static final List<String> ENVIRONMENT =
            List.of("deployment.environment.name", "deployment.environment");
    private static final List<String> VERSION = List.of("service.version");

    /** The columns that {@link #ofResources} reads. */
    static final List<TableColumn> COLUMNS =
            Stream.concat(ENVIRONMENT.stream(), VERSION.stream())
                    .<TableColumn>map(
                            key -> new TableColumn.Attribute(AttributeScope.RESOURCE, key, true))
                    .toList();

    /** Returns a TraceQL condition for the spans of an environment, or for "", of none. */
    public static String condition(String environment) {
        String test =
                " = " + (environment.isEmpty() ? "nil" : MessageNormalizer.literal(environment));
        return ENVIRONMENT.stream()
                .map(key -> "resource." + key + test)
                .collect(Collectors.joining(environment.isEmpty() ? " && " : " || "));
    }

    /** Returns the deployment of each resource of a table. */
    static List<Deployment> ofResources(TraceTable table) {
        NameDictionary names = new NameDictionary();
        IntUnaryOperator environments =
                names.attribute(table, AttributeScope.RESOURCE, ENVIRONMENT, text -> text);
        IntUnaryOperator versions =
                names.attribute(table, AttributeScope.RESOURCE, VERSION, text -> text);
        Interner<Deployment> distinct = Interners.newStrongInterner();
        return IntStream.range(0, table.resourceCount())
                .mapToObj(resource ->
                        new Deployment(
                                names.text(environments.applyAsInt(resource)),
                                names.text(versions.applyAsInt(resource))))
                .map(distinct::intern)
                .toList();
    }
}
