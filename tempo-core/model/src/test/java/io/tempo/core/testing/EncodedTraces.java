package io.tempo.core.testing;

import com.google.common.primitives.Ints;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.otlp.TraceEncoder;
import io.tempo.core.otlp.TraceGroups;

/** Single traces of columns and of requests, for comparisons. */
public final class EncodedTraces {

    private EncodedTraces() {}

    /** The trace at a place of a layout, its resources and scopes as the layout groups them. */
    public static TracesData of(SpanColumns columns, TraceLayout layout, int place) {
        TracesData.Builder trace = TracesData.newBuilder();
        for (int r = layout.traceResourceStart[place];
                r < layout.traceResourceStart[place + 1];
                r++) {
            ResourceSpans.Builder resource = trace.addResourceSpansBuilder();
            resource.setResource(
                    first(columns, columns.spanResource, layout.groupResource[r]).getResource());
            for (int s = layout.resourceScopeStart[r]; s < layout.resourceScopeStart[r + 1]; s++) {
                ScopeSpans.Builder scope = resource.addScopeSpansBuilder();
                scope.setScope(
                        first(columns, columns.spanScope, layout.groupScope[s])
                                .getScopeSpans(0)
                                .getScope());
                for (int p = layout.scopeSpanStart[s]; p < layout.scopeSpanStart[s + 1]; p++) {
                    scope.addSpans(alone(columns, layout.spans[p]).getScopeSpans(0).getSpans(0));
                }
            }
        }
        return trace.build();
    }

    /** The first span that has a resource or a scope. */
    private static ResourceSpans first(SpanColumns columns, int[] owners, int owner) {
        return alone(columns, Ints.indexOf(owners, owner));
    }

    private static ResourceSpans alone(SpanColumns columns, int span) {
        return TraceEncoder.toTrace(columns, new int[] {span}, 0, 1).getResourceSpans(0);
    }

    /** All spans of one trace of a request. */
    public static byte[] of(TraceGroups groups, int trace) {
        byte[] encoded = new byte[Math.toIntExact(groups.encodedSize(trace))];
        groups.encode(trace, 0, groups.spanCount(trace), encoded, 0);
        return encoded;
    }
}
