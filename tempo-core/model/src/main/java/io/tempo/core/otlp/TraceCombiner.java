package io.tempo.core.otlp;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.opentelemetry.proto.trace.v1.TracesData;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Puts a trace together from the fragments of it that were found in several sources. A span is
 * known by its id and kind; one that repeats an earlier one is left out, and one that adds to it is
 * joined with it ({@link PartialSpanMerger}). Fragments of the trace are appended, their resources not
 * merged; if two or more fragments had spans, spans are sorted by start and id within their scope,
 * scopes by their first span, resources by their first scope. Spans of a server that share their id
 * with the client's are given one of their own, see {@link SharedSpanIds}.
 *
 * <p>Of a trace over the size limit the oldest spans are kept, one at least, and {@link #end} is
 * where it was cut: another combiner that begins there has the next ones. While a fragment is
 * added, up to twice the limit is held. Not thread-safe.
 */
public final class TraceCombiner {

    static final Comparator<Span> BY_START_AND_ID =
            Comparator.comparing(Span::getStartTimeUnixNano, Long::compareUnsigned)
                    .thenComparing(Span::getSpanId, ByteString.unsignedLexicographicalComparator());

    /** The order in which spans are kept, and of {@link #end} positions. */
    public static final Comparator<Span> OLDEST_FIRST =
            BY_START_AND_ID.thenComparing(Span::getKindValue);

    /** Where a trace begins. */
    public static final Span BEGINNING = Span.getDefaultInstance();

    private final long maxBytes;
    private final long maxSpanBytes;
    private final Span begin;
    private final Map<SpanKey, Span> seen = new HashMap<>();

    /** Further spans with the key of one in {@link #seen}, by their id mixed with their start. */
    private final Map<SpanKey, Span> attempts = new HashMap<>();

    private boolean hasSpanParts;
    private List<ResourceSpans.Builder> resources = new ArrayList<>();
    private int parts;
    private long size;
    private long recordBytes;

    /** The first span that was cut off; null as long as none was. */
    private Span end;

    /**
     * @param maxBytes how large the encoded trace may become; 0 for no limit
     */
    public TraceCombiner(long maxBytes) {
        this(maxBytes, BEGINNING);
    }

    /**
     * Puts together what a trace has from a span on.
     *
     * @param maxBytes how large that may become, encoded; 0 for no limit
     * @param begin the {@link #end} of what came before; {@link #BEGINNING} if that is nothing
     */
    public TraceCombiner(long maxBytes, Span begin) {
        this(maxBytes, 0, begin);
    }

    /**
     * As {@link #TraceCombiner(long, Span)}, with a second limit that log records do not use up.
     *
     * @param maxSpanBytes how large the trace may become without its log records; 0 for no limit
     */
    public TraceCombiner(long maxBytes, long maxSpanBytes, Span begin) {
        this.maxSpanBytes = maxSpanBytes > 0 ? maxSpanBytes : Long.MAX_VALUE;
        this.maxBytes = maxBytes > 0 ? maxBytes : Long.MAX_VALUE;
        this.begin = begin;
    }

    /** Adds a fragment of the trace. */
    public void add(TracesData part) {
        boolean any = false;
        for (ResourceSpans resource : part.getResourceSpansList()) {
            ResourceSpans.Builder kept =
                    ResourceSpans.newBuilder().setResource(resource.getResource());
            for (ScopeSpans scope : resource.getScopeSpansList()) {
                any |= scope.getSpansCount() > 0;
                ScopeSpans.Builder keptScope = ScopeSpans.newBuilder().setScope(scope.getScope());
                addSpans(scope, keptScope);
                if (keptScope.getSpansCount() > 0) {
                    kept.addScopeSpans(keptScope);
                    size += TraceCut.groupBytes(scope.getScope());
                }
            }
            if (kept.getScopeSpansCount() > 0) {
                resources.add(kept);
                size += resource.getResource().getSerializedSize();
            }
            if (size / 2 > maxBytes || spanBytes() / 2 > maxSpanBytes) {
                cut();
            }
        }
        if (size > maxBytes || spanBytes() > maxSpanBytes) {
            cut();
        }
        parts += any ? 1 : 0;
    }

    /** Whether spans were left out because the trace would have been too large. */
    public boolean partial() {
        return end != null;
    }

    /**
     * The first span that was left out because the trace would have been too large: of it, only
     * what says where it belongs.
     */
    public Optional<Span> end() {
        return Optional.ofNullable(end)
                .map(
                        span ->
                                Span.newBuilder()
                                        .setStartTimeUnixNano(span.getStartTimeUnixNano())
                                        .setSpanId(span.getSpanId())
                                        .setKind(span.getKind())
                                        .build());
    }

    /** Whether there is still a place for spans from one on. */
    public boolean takesFrom(Span first) {
        return end == null || TraceCut.OLDEST_FIRST.compare(first, end) < 0;
    }

    /** How large the trace is by now, encoded. */
    public long bytes() {
        return size;
    }

    /** As {@link #bytes}, without the log records. */
    public long spanBytes() {
        return size - recordBytes;
    }

    /** The whole trace. Ends the use of this combiner. */
    public TracesData result() {
        join();
        SharedSpanIds.separate(resources);
        return trace();
    }

    /**
     * As {@link #result}, but span ids are still as they came, so that it can be stored and be
     * combined with the same spans again.
     */
    public TracesData copy() {
        join();
        return trace();
    }

    private void join() {
        if (hasSpanParts) {
            PartialSpanMerger.join(resources);
        }
        sort();
    }

    /**
     * What there is by now as a fragment of the trace, for another combiner: span ids are still as
     * they came. Ends the use of this one.
     */
    public TracesData part() {
        sort();
        return trace();
    }

    private void sort() {
        if (parts > 1) {
            resources.forEach(TraceCombiner::sort);
            resources.sort(Comparator.comparing(TraceCombiner::firstSpan, BY_START_AND_ID));
        }
    }

    private TracesData trace() {
        TracesData.Builder trace = TracesData.newBuilder();
        resources.forEach(trace::addResourceSpans);
        return trace.build();
    }

    private void addSpans(ScopeSpans scope, ScopeSpans.Builder kept) {
        for (Span span : scope.getSpansList()) {
            if (!takesFrom(span) || TraceCut.OLDEST_FIRST.compare(span, begin) < 0) {
                continue;
            }
            Span stored = asStored(span);
            Span first = seen.putIfAbsent(SpanKey.of(span), stored);
            if (first == null || !(PartialSpanMerger.repeats(first, stored) || repeatsAttempt(stored))) {
                hasSpanParts |= first != null;
                size += TraceCut.bytes(stored);
                recordBytes += LogRecordEvents.isRecord(stored) ? TraceCut.bytes(stored) : 0;
                kept.addSpans(stored);
            }
        }
    }

    /** Some agents give all attempts of a call one id, and each source may have them all. */
    private boolean repeatsAttempt(Span span) {
        SpanKey key = SpanKey.of(span);
        long id = key.id() ^ span.getStartTimeUnixNano();
        Span earlier = attempts.putIfAbsent(new SpanKey(id, key.kind()), span);
        return earlier != null && PartialSpanMerger.repeats(earlier, span);
    }

    private void cut() {
        TraceCut cut = TraceCut.of(resources, maxBytes, maxSpanBytes);
        resources = cut.resources();
        size = cut.bytes();
        recordBytes = cut.bytes() - cut.spanBytes();
        if (cut.end() != null) {
            // Otherwise there is but the one span that always stays.
            end = cut.end();
            seen.values().removeIf(span -> !takesFrom(span));
            attempts.values().removeIf(span -> !takesFrom(span));
        }
    }

    /** The span as it comes out of storage: with a status, without flags and type. */
    private static Span asStored(Span span) {
        boolean linkFlags = false;
        for (Span.Link link : span.getLinksList()) {
            linkFlags |= link.getFlags() != 0;
        }
        if (span.hasStatus() && span.getFlags() == 0 && !linkFlags && span.getType().isEmpty()) {
            return span;
        }
        Span.Builder stored = span.toBuilder().clearFlags().clearType();
        if (!span.hasStatus()) {
            stored.setStatus(Status.getDefaultInstance());
        }
        if (linkFlags) {
            stored.getLinksBuilderList().forEach(Span.Link.Builder::clearFlags);
        }
        return stored.build();
    }

    private static void sort(ResourceSpans.Builder resource) {
        List<ScopeSpans> scopes = new ArrayList<>();
        for (ScopeSpans scope : resource.getScopeSpansList()) {
            List<Span> spans = new ArrayList<>(scope.getSpansList());
            spans.sort(BY_START_AND_ID);
            scopes.add(scope.toBuilder().clearSpans().addAllSpans(spans).build());
        }
        scopes.sort(Comparator.comparing(s -> s.getSpans(0), BY_START_AND_ID));
        resource.clearScopeSpans().addAllScopeSpans(scopes);
    }

    private static Span firstSpan(ResourceSpans.Builder resource) {
        return resource.getScopeSpans(0).getSpans(0);
    }
}
