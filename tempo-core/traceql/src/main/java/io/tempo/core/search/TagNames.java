package io.tempo.core.search;

import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.AttributeEntries;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.tasks.CancellationPoint;
import io.tempo.core.traceql.engine.Bits;
import io.tempo.core.traceql.engine.QueryPlan;
import io.tempo.core.traceql.engine.SearchStats;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongConsumer;

/**
 * Collects the keys of attributes from any number of tables. Thread-safe.
 *
 * <p>Source of the list of intrinsics: observed answers of Tempo.
 */
public final class TagNames {

    /** The names of the intrinsics, which are listed whatever the data is. */
    public static final List<String> INTRINSICS =
            List.of(
                    "duration",
                    "event:name",
                    "event:timeSinceStart",
                    "instrumentation:name",
                    "instrumentation:version",
                    "kind",
                    "link:spanID",
                    "link:traceID",
                    "name",
                    "rootName",
                    "rootServiceName",
                    "span:duration",
                    "span:id",
                    "span:kind",
                    "span:name",
                    "span:parentID",
                    "span:status",
                    "span:statusMessage",
                    "status",
                    "statusMessage",
                    "trace:duration",
                    "trace:id",
                    "trace:rootName",
                    "trace:rootService",
                    "traceDuration");

    /** The keys that are held at a time, since a table may have millions. */
    private static final int KEYS_AT_A_TIME = 4096;

    private final Map<AttributeScope, Set<String>> names =
            new EnumMap<>(AttributeScope.class);
    private final QueryPlan filter;
    private final int limitPerScope;
    private final long maxBytes;
    private long bytes;
    private boolean full;
    private int count;
    private LongConsumer growth = _ -> {};

    /**
     * @param scopes whose keys to collect
     * @param filter only spans that it finds count; null for all
     * @param limitPerScope collection ends when a scope has so many keys; 0 for no limit
     * @param maxBytes collection ends when keys have so many bytes; 0 for no limit
     */
    public TagNames(
            Set<AttributeScope> scopes, QueryPlan filter, int limitPerScope, long maxBytes) {
        this.filter = filter;
        this.limitPerScope = limitPerScope;
        this.maxBytes = maxBytes;
        for (AttributeScope scope : scopes) {
            names.put(scope, new HashSet<>());
        }
        if (scopes.contains(AttributeScope.RESOURCE)) {
            add(AttributeScope.RESOURCE, "service.name");
        }
    }

    /**
     * {@linkplain TraceTable#readAhead Reads ahead} what {@link #collect} needs.
     *
     * @return false if that decodes no column
     */
    public boolean readAhead(TraceTable table, SearchRequest request) {
        boolean keysOnly = SpanSelection.isKnownToBeEverything(table, filter, request);
        List<TableColumn> keys = new ArrayList<>();
        names.keySet().forEach(scope -> keys.add(new TableColumn.AttributeKeys(scope)));
        if (keysOnly) {
            table.readAhead(keys);
            return false;
        }
        return SpanSelection.readAhead(table, filter, request, keys);
    }

    /** Adds the keys of a table. */
    public void collect(TraceTable table, SearchRequest request, SearchStats stats) {
        if (isFull()) {
            return;
        }
        if (SpanSelection.isKnownToBeEverything(table, filter, request)) {
            for (AttributeScope scope : names.keySet()) {
                table.visitAttributeKeys(
                        scope,
                        key -> {
                            CancellationPoint.pass(64);
                            add(scope, key);
                            return !isFull();
                        });
            }
            stats.add(table.traceCount(), 0, table.bytesRead());
            return;
        }
        TraceTable view = SpanSelection.view(table, filter);
        SpanSelection selection = SpanSelection.of(view, filter, request);
        if (!selection.isEmpty()) {
            for (AttributeScope scope : List.copyOf(names.keySet())) {
                collect(view, selection, scope);
                table.releaseAttributes(scope);
            }
        }
        stats.add(table.traceCount(), selection.size(), table.bytesRead());
    }

    private void collect(TraceTable table, SpanSelection selection, AttributeScope scope) {
        Bits owners = selection.isEverything() ? null : selection.owners(scope);
        Set<String> unknown = new LinkedHashSet<>();
        table.visitAttributeKeys(
                scope,
                key -> {
                    if (!knows(scope, key) && unknown.add(key) && unknown.size() == KEYS_AT_A_TIME) {
                        addOccurring(table, scope, unknown, owners);
                        unknown.clear();
                    }
                    return !isFull();
                });
        addOccurring(table, scope, unknown, owners);
    }

    /**
     * @param owners only their keys are added; null for all
     */
    private void addOccurring(TraceTable table, AttributeScope scope, Set<String> keys, Bits owners) {
        if (owners != null) {
            table.readAhead(keys.stream().map(key -> new TableColumn.Attribute(scope, key, true)).toList());
        }
        for (String key : keys) {
            if (isFull()) {
                return;
            }
            CancellationPoint.pass(table.spanCount());
            if (owners == null || occurs(table.attributeEntries(scope, key), owners)) {
                add(scope, key);
            }
        }
    }

    private static boolean occurs(AttributeEntries entries, Bits owners) {
        for (int row = 0; entries != null && row < entries.count(); row++) {
            if (owners.get(entries.owners()[row])) {
                return true;
            }
        }
        return false;
    }

    /** Adds keys that were collected elsewhere; those of other scopes are left out. */
    public void addAll(Map<AttributeScope, ? extends Collection<String>> keys) {
        keys.forEach(
                (scope, found) -> {
                    if (names.containsKey(scope)) {
                        found.forEach(key -> add(scope, key));
                    }
                });
    }

    /** The scopes whose keys are collected. */
    public Set<AttributeScope> scopes() {
        return Collections.unmodifiableSet(names.keySet());
    }

    /** Whether a key of one of the {@link #scopes} has been collected. */
    public synchronized boolean knows(AttributeScope scope, String key) {
        return names.get(scope).contains(key);
    }

    /** Adds a key of one of the {@link #scopes}, unless a limit is reached. */
    public synchronized void add(AttributeScope scope, String key) {
        Set<String> known = names.get(scope);
        if (!full && known.add(key)) {
            bytes += key.getBytes(StandardCharsets.UTF_8).length;
            full =
                    limitPerScope > 0 && known.size() >= limitPerScope
                            || isCut();
            count++;
            growth.accept(memoryBytes());
        }
    }

    /** Sets who is told {@link #memoryBytes} after each name; it may wait or throw. */
    public synchronized void reportMemoryTo(LongConsumer heldBytes) {
        growth = heldBytes;
    }

    /** Heap bytes of the names, roughly. */
    public synchronized long memoryBytes() {
        return bytes + (long) TagValues.ENTRY_BYTES * count;
    }

    /** Whether a limit is reached, so that further tables need not be looked at. */
    public synchronized boolean isFull() {
        return full;
    }

    /** Whether the limit of bytes is reached. */
    public synchronized boolean isCut() {
        return maxBytes > 0 && bytes >= maxBytes;
    }

    /** The keys so far, sorted; scopes without any are there too. */
    public synchronized Map<AttributeScope, List<String>> names() {
        Map<AttributeScope, List<String>> copy = new EnumMap<>(AttributeScope.class);
        names.forEach((scope, keys) -> copy.put(scope, keys.stream().sorted().toList()));
        return copy;
    }
}
