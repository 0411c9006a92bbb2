package io.tempo.app.export;

import io.tempo.core.columns.AttributeColumns;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.otlp.EncodedSizes;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Aggregates traces into a {@link TraceSizeAnalysis}. Not thread-safe. */
final class TraceSizeAnalyser implements TraceOutput {

    /**
     * The name under which log records are counted. They are stored like spans, but are not spans.
     */
    private static final String LOG_RECORDS = "(log records)";

    private final Map<String, ServiceTotals> services = new HashMap<>();
    private final Map<String, Total> attributes = new HashMap<>();
    private long traces;

    private static final class Total {
        long bytes;
        long count;

        void add(long more) {
            bytes += more;
            count++;
        }
    }

    private static final class ServiceTotals {
        final Map<String, Total> names = new HashMap<>();
        final Set<String> keys = new HashSet<>();
        long bytes;
        long spans;
        long orphans;
    }

    @Override
    public void write(SpanColumns columns, TraceLayout layout) {
        Batch batch = new Batch(columns, layout);
        for (int trace = 0; trace < layout.traceCount; trace++) {
            batch.addTrace(trace);
        }
        traces += layout.traceCount;
    }

    /** The traces of one call of {@link #write}. */
    private final class Batch {
        private final SpanColumns c;
        private final TraceLayout layout;
        private final EncodedSizes sizes;

        /** The totals of the service whose resource is being added. */
        private ServiceTotals service;

        Batch(SpanColumns columns, TraceLayout layout) {
            c = columns;
            this.layout = layout;
            sizes = new EncodedSizes(columns);
        }

        void addTrace(int trace) {
            long[] ids =
                    Arrays.stream(
                                    layout.spans,
                                    layout.traceSpanStart[trace],
                                    layout.traceSpanStart[trace + 1])
                            .mapToLong(span -> c.spanId[span])
                            .sorted()
                            .toArray();
            for (int r = layout.traceResourceStart[trace];
                    r < layout.traceResourceStart[trace + 1];
                    r++) {
                int resource = layout.groupResource[r];
                int name = c.resourceServiceName[resource];
                service =
                        services.computeIfAbsent(
                                name < 0 ? "" : c.strings.text(name), _ -> new ServiceTotals());
                service.bytes += sizes.resource(resource);
                addAttributes("resource.", c.resourceAttributes, resource);
                for (int s = layout.resourceScopeStart[r];
                        s < layout.resourceScopeStart[r + 1];
                        s++) {
                    service.bytes += sizes.scope(layout.groupScope[s]);
                    addAttributes("instrumentation.", c.scopeAttributes, layout.groupScope[s]);
                    for (int i = layout.scopeSpanStart[s]; i < layout.scopeSpanStart[s + 1]; i++) {
                        addSpan(layout.spans[i], ids);
                    }
                }
            }
        }

        private void addSpan(int span, long[] sortedIds) {
            boolean isRecord = LogRecordSpans.isSpan(c, span);
            long bytes = sizes.span(span);
            service.bytes += bytes;
            service.names
                    .computeIfAbsent(
                            isRecord ? LOG_RECORDS : c.strings.text(c.spanName[span]),
                            _ -> new Total())
                    .add(bytes);
            if (!isRecord) {
                service.spans++;
                // Some SDKs give a root a parent of zeros.
                long parent = c.spanParentId[span];
                service.orphans +=
                        parent != 0 && Arrays.binarySearch(sortedIds, parent) < 0 ? 1 : 0;
            }
            addAttributes("span.", c.spanAttributes, span);
            for (int event = c.spanEventStart[span]; event < c.spanEventStart[span + 1]; event++) {
                addAttributes("event.", c.eventAttributes, event);
            }
            for (int link = c.spanLinkStart[span]; link < c.spanLinkStart[span + 1]; link++) {
                addAttributes("link.", c.linkAttributes, link);
            }
        }

        private void addAttributes(String scope, AttributeColumns of, int owner) {
            for (int entry = of.start()[owner]; entry < of.start()[owner + 1]; entry++) {
                String key = scope + c.strings.text(of.key()[entry]);
                attributes.computeIfAbsent(key, _ -> new Total()).add(sizes.attribute(of, entry));
                service.keys.add(key);
            }
        }
    }

    /**
     * Returns the analysis of the traces that were written so far.
     *
     * @param sampleShare the share of all traces that was written, from 0 to 1
     */
    TraceSizeAnalysis analysis(double sampleShare) {
        long bytes = services.values().stream().mapToLong(service -> service.bytes).sum();
        long spans = services.values().stream().mapToLong(service -> service.spans).sum();
        List<TraceSizeAnalysis.Service> byService = new ArrayList<>();
        List<TraceSizeAnalysis.SpanName> byName = new ArrayList<>();
        List<TraceSizeAnalysis.Attribute> byKey = new ArrayList<>();
        // Sorted by name first, so that rows of equal size have the same order each time.
        new TreeMap<>(services)
                .forEach((name, service) -> {
                    int names =
                            service.names.size() - (service.names.containsKey(LOG_RECORDS) ? 1 : 0);
                    byService.add(
                            new TraceSizeAnalysis.Service(
                                    name,
                                    service.bytes,
                                    share(service.bytes, bytes),
                                    service.spans,
                                    service.keys.size(),
                                    names,
                                    share(service.orphans, service.spans)));
                    new TreeMap<>(service.names)
                            .forEach((spanName, total) ->
                                    byName.add(
                                            new TraceSizeAnalysis.SpanName(
                                                    name,
                                                    spanName,
                                                    total.bytes,
                                                    share(total.bytes, bytes),
                                                    total.count)));
                });
        new TreeMap<>(attributes)
                .forEach((key, total) ->
                        byKey.add(
                                new TraceSizeAnalysis.Attribute(
                                        key, total.bytes, share(total.bytes, bytes), total.count)));
        byService.sort(Comparator.comparingLong(TraceSizeAnalysis.Service::bytes).reversed());
        byName.sort(Comparator.comparingLong(TraceSizeAnalysis.SpanName::bytes).reversed());
        byKey.sort(Comparator.comparingLong(TraceSizeAnalysis.Attribute::bytes).reversed());
        return new TraceSizeAnalysis(
                new TraceSizeAnalysis.Sample(traces, spans, bytes, sampleShare),
                byService,
                byName,
                byKey);
    }

    private static double share(long part, long whole) {
        return whole == 0 ? 0 : (double) part / (double) whole;
    }

    @Override
    public void finish() {}

    @Override
    public void close() {}
}
