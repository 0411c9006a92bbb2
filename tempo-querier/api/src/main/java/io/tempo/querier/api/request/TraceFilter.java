package io.tempo.querier.api.request;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanParents;
import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TraceColumns;

import java.util.BitSet;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Keeps the spans of a trace that match, and their relatives.
 *
 * @param filter which spans match
 * @param ancestorDepth levels of ancestors of a match that are kept; -1: all
 * @param descendantDepth levels of descendants of a match that are kept; -1: all
 */
public record TraceFilter(SpanFilter filter, int ancestorDepth, int descendantDepth) {

    public static final TraceFilter ALL = new TraceFilter(SpanFilter.ALL, 0, 0);

    /**
     * Reads {@code q}, {@code keep_hierarchy}, {@code match_depth} and {@code ancestor_depth};
     * {@link #ALL} if there is no {@code q}.
     */
    public static TraceFilter parse(Parameters parameters, QueryFrontendConfig config)
            throws ApiException {
        SpanFilter filter = spans(parameters, config);
        if (filter == SpanFilter.ALL) {
            return ALL;
        }
        boolean hierarchy = parameters.bool("keep_hierarchy", false);
        int descendants = parameters.integer("match_depth", -1, 0);
        int ancestors = hierarchy ? parameters.integer("ancestor_depth", -1, -1) : 0;
        return new TraceFilter(filter, ancestors, descendants);
    }

    /** Which spans {@code q} names; all if it is not given. */
    public static SpanFilter spans(Parameters parameters, QueryFrontendConfig config)
            throws ApiException {
        String text = parameters.text("q").orElse("");
        SearchParameters.checkSize(text, config);
        try {
            return text.isBlank() ? SpanFilter.ALL : SpanFilter.ofTrace(text);
        } catch (IllegalArgumentException e) {
            throw ApiException.badRequest(e);
        }
    }

    /** Whether relatives of matching spans are kept, for which the whole trace is needed. */
    public boolean keepsRelatives() {
        return ancestorDepth != 0 || descendantDepth != 0;
    }

    /**
     * The trace with only the spans that are kept, and all log records for {@link LogRecordFormat};
     * empty if all spans are kept.
     */
    public Optional<TracesData> apply(TracesData trace) {
        SpanColumns columns = TraceColumns.of(trace);
        BitSet matches = filter.matches(columns, () -> false);
        int[] parents = parents(columns);
        BitSet keep = (BitSet) matches.clone();
        addAncestors(keep, parents, matches);
        addDescendants(keep, parents, matches);
        IntStream.range(0, columns.spanCount)
                .filter(span -> LogRecordSpans.isSpan(columns, span))
                .forEach(keep::set);
        if (keep.cardinality() == columns.spanCount) {
            return Optional.empty();
        }
        return Optional.of(pruned(trace, keep));
    }

    private static int[] parents(SpanColumns columns) {
        int count = columns.spanCount;
        long[] kinds = IntStream.range(0, count).mapToLong(s -> columns.spanKind[s]).toArray();
        SpanParents tree = SpanParents.of(count, columns.spanId, columns.spanParentId, kinds);
        return IntStream.range(0, count).map(tree::presentParent).toArray();
    }

    private void addAncestors(BitSet keep, int[] parents, BitSet matches) {
        for (int match = matches.nextSetBit(0); match >= 0; match = matches.nextSetBit(match + 1)) {
            int left = ancestorDepth < 0 ? parents.length : ancestorDepth;
            for (int s = parents[match]; s >= 0 && left > 0; s = parents[s], left--) {
                keep.set(s);
            }
        }
    }

    /** Level by level from the matches; ends when a level adds nothing. */
    private void addDescendants(BitSet keep, int[] parents, BitSet matches) {
        BitSet level = matches;
        BitSet seen = (BitSet) matches.clone();
        int left = descendantDepth < 0 ? parents.length : descendantDepth;
        while (left-- > 0 && !level.isEmpty()) {
            BitSet next = new BitSet(parents.length);
            for (int s = 0; s < parents.length; s++) {
                if (parents[s] >= 0 && level.get(parents[s]) && !seen.get(s)) {
                    next.set(s);
                }
            }
            keep.or(next);
            seen.or(next);
            level = next;
        }
    }

    private static TracesData pruned(TracesData trace, BitSet keep) {
        TracesData.Builder result = TracesData.newBuilder();
        int span = 0;
        for (ResourceSpans resource : trace.getResourceSpansList()) {
            ResourceSpans.Builder keptResource = resource.toBuilder().clearScopeSpans();
            for (ScopeSpans scope : resource.getScopeSpansList()) {
                ScopeSpans.Builder keptScope = scope.toBuilder().clearSpans();
                for (int i = 0; i < scope.getSpansCount(); i++, span++) {
                    if (keep.get(span)) {
                        keptScope.addSpans(scope.getSpans(i));
                    }
                }
                if (keptScope.getSpansCount() > 0) {
                    keptResource.addScopeSpans(keptScope);
                }
            }
            if (keptResource.getScopeSpansCount() > 0) {
                result.addResourceSpans(keptResource);
            }
        }
        return result.build();
    }
}
