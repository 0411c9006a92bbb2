package io.tempo.core.calls;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.SemanticConventions;
import io.tempo.core.names.DependencyNamer;
import io.tempo.core.names.NameDictionary;

import java.util.function.IntBinaryOperator;
import java.util.function.IntUnaryOperator;

/**
 * Reads the {@link CallTarget}s that the spans of a table name, and gives each distinct target an
 * id. Not thread-safe.
 */
final class CallTargetReader {

    private final NameDictionary names = new NameDictionary();

    /**
     * The id of the target for a call that a service's span answers, but whose caller names no
     * address.
     */
    final int someService = names.idOf(new CallTarget(CallTarget.Kind.SERVICE, "", "").text());

    /** The id of the target for a call that no span answers, and whose caller names no address. */
    final int unknown = names.idOf(new CallTarget(CallTarget.Kind.EXTERNAL, "", "").text());

    private final IntBinaryOperator services = targetsOf(CallTarget.Kind.SERVICE);
    private final IntBinaryOperator databases = targetsOf(CallTarget.Kind.DATABASE);
    private final IntBinaryOperator externals = targetsOf(CallTarget.Kind.EXTERNAL);
    private final DependencyNamer dependencies;
    private final IntUnaryOperator rpcServices;

    CallTargetReader(TraceTable table) {
        dependencies = new DependencyNamer(table, names);
        rpcServices =
                names.attribute(
                        table,
                        AttributeScope.SPAN,
                        SemanticConventions.RPC_SERVICE,
                        method -> method.replaceFirst("^/?(.+)/.*", "$1"));
    }

    private IntBinaryOperator targetsOf(CallTarget.Kind kind) {
        return names.combining((name, rpc) -> new CallTarget(kind, name, rpc).text());
    }

    /** The id of the target of a client or producer span. */
    int idOf(int span, boolean answered) {
        boolean isDatabase = dependencies.isDatabase(span);
        return (answered ? services : isDatabase ? databases : externals)
                .applyAsInt(
                        dependencies.idOf(span),
                        isDatabase ? NameDictionary.NONE : rpcServices.applyAsInt(span));
    }

    /** The {@link CallTarget#text} of each id. */
    ByteStrings texts() {
        return names.strings();
    }

    boolean isDatabase(int span) {
        return dependencies.isDatabase(span);
    }
}
