package io.tempo.metricsgen.processor;

import io.tempo.core.config.MetricsGeneratorConfig;
import io.tempo.core.otlp.AttributeKeys;
import io.tempo.core.otlp.AttributeValue;
import io.tempo.core.otlp.SpanFieldReader;
import io.tempo.metricsgen.processor.EdgeSeries.Edge;
import io.tempo.metricsgen.processor.EdgeStore.Half;
import io.tempo.metricsgen.registry.SeriesRegistry;

import java.util.BitSet;
import java.util.List;

/**
 * The service graph processor. It pairs a client or producer span with the server or consumer span
 * that names it as its parent, or shares its id. The first half waits for the other.
 *
 * <p>Some edges have only one half. A server span without a parent was called from outside ({@code
 * user}). A client span that names a database is an edge to that database. A client span that
 * expires unmatched and has a peer attribute is an edge to that peer.
 *
 * <p>Cost per span of these kinds: one lookup among the waiting halves (two for a server), and one
 * among the series.
 */
final class ServiceGraphProcessor {

    private static final int STATUS_ERROR = 2;
    private static final int SERVER = 2;
    private static final int CLIENT = 3;
    private static final int PRODUCER = 4;
    private static final int CONSUMER = 5;

    private static final double NANOS = 1e9;

    /** The usual wait for the other half of an edge: two export intervals of an SDK. */
    private static final long USUAL_WAIT_MILLIS = 10_000;

    private final SeriesRegistry registry;
    private final FilterPolicies filter;
    private final boolean filtered;
    private final SpanMultiplier multiplier;
    private final LabelValues values;
    private final EdgeSeries series;
    private EdgeStore store;
    private final UnmatchedSpans unmatched = new UnmatchedSpans();
    private final long waitMillis;
    private final Edge edge = new Edge();

    private final int serviceName;
    private final int[] peerService;
    private final int serverAddress;
    private final int networkAddress;
    private final int networkPort;
    private final int[] dimensions;
    private final int[] peers;
    private final int[] databases;

    private final int clientText;
    private final int serverText;
    private final int userText;
    private final int databaseText;
    private final int messagingText;
    private final int virtualText;

    /** Text of the service's name of the resource; 0 if it has none. */
    private int service;

    private final int[] spanDimensions;

    private long filteredSpans;
    private long invalidEdges;
    private long namelessSpans;
    private long droppedSpans;
    private long lastEvictionMillis;
    private long expiredClients;
    private long expiredServers;

    ServiceGraphProcessor(
            SeriesRegistry registry, ServiceGraphSettings settings, AttributeKeys keys) {
        MetricsGeneratorConfig.ServiceGraphs config = settings.config();
        this.registry = registry;
        filter = new FilterPolicies(config.filterPolicies(), keys);
        filtered = !config.filterPolicies().isEmpty();
        multiplier =
                new SpanMultiplier(
                        config.enableTracestateSpanMultiplier(), config.spanMultiplierKey(), keys);
        values = new LabelValues(registry);
        series = new EdgeSeries(registry, settings);
        store = new EdgeStore(registry, config.maxItems(), config.dimensions().size());
        waitMillis = config.waitForOtherHalf().toMillis();
        serviceName = keys.number(ServiceGraphSettings.SERVICE_NAME);
        peerService = numbers(ServiceGraphSettings.PEER_SERVICE, keys);
        serverAddress = keys.number(ServiceGraphSettings.SERVER_ADDRESS);
        networkAddress = keys.number(ServiceGraphSettings.NETWORK_ADDRESS);
        networkPort = keys.number(ServiceGraphSettings.NETWORK_PORT);
        dimensions = numbers(config.dimensions(), keys);
        peers = numbers(settings.peerAttributes(), keys);
        databases = numbers(config.databaseNameAttributes(), keys);
        spanDimensions = new int[dimensions.length];
        clientText = registry.constant("client");
        serverText = registry.constant("server");
        userText = registry.constant("user");
        databaseText = registry.constant("database");
        messagingText = registry.constant("messaging_system");
        virtualText = registry.constant("virtual_node");
    }

    private static int[] numbers(List<String> names, AttributeKeys keys) {
        return names.stream().mapToInt(keys::number).toArray();
    }

    // ---- spans ----

    /** Switches to the resource of the following spans. */
    void resource(SpanFieldReader span) {
        service = values.of(span.resourceAttributes, serviceName);
    }

    /** Processes a span. */
    void span(SpanFieldReader span) {
        int kind = span.kind;
        if (kind < SERVER || kind > CONSUMER) {
            return;
        }
        if (service == 0) {
            namelessSpans++;
            return;
        }
        boolean client = kind == CLIENT || kind == PRODUCER;
        long key = client || sharesId(span) ? span.id : span.parentId;
        if (filtered && !filter.pass(span)) {
            filteredSpans++;
            leaveOut(span, key);
            return;
        }
        for (int d = 0; d < dimensions.length; d++) {
            spanDimensions[d] = values.ofResourceOrSpan(span, dimensions[d]);
        }
        if (!client && key == 0) {
            called(span);
        } else if (kind != CLIENT || !isDatabase(span)) {
            pair(span, client, key);
        }
    }

    /**
     * Whether a server span has the id of its client span, as in Zipkin's model. Without the flag,
     * which a Collector does not set, this shows only if the client span has arrived.
     */
    private boolean sharesId(SpanFieldReader span) {
        if (span.kind != SERVER || span.hasSharedId) {
            return span.kind == SERVER;
        }
        int other = store.find(span.traceIdHigh, span.traceIdLow, span.id);
        return other >= 0 && store.half[other] == Half.CLIENT;
    }

    /** Records a filtered span, so that its other half is not reported as unmatched. */
    private void leaveOut(SpanFieldReader span, long key) {
        if (key == 0) {
            return;
        }
        int other = store.find(span.traceIdHigh, span.traceIdLow, key);
        if (other >= 0) {
            store.remove(other);
            return;
        }
        int entry = store.add(span.traceIdHigh, span.traceIdLow, key);
        store.half[entry] = Half.FILTERED;
        store.expiresMillis[entry] = registry.nowMillis() + waitMillis;
        makeRoom(entry);
    }

    /** Handles a server span without a parent. */
    private void called(SpanFieldReader span) {
        begin(span, multiplier.of(span));
        edge.client = callerOf(span);
        edge.server = service;
        edge.connectionType = virtualText;
        edge.virtualNode = clientText;
        edge.serverDimensions = spanDimensions;
        end(span.seconds(), span.seconds());
    }

    private int callerOf(SpanFieldReader span) {
        int caller = firstOf(span, peers);
        return caller != 0 ? caller : userText;
    }

    /** The first of several attributes of the span that has a value; 0 if none has. */
    private int firstOf(SpanFieldReader span, int[] keys) {
        for (int key : keys) {
            int value = values.of(span.attributes, key);
            if (value != 0) {
                return value;
            }
        }
        return 0;
    }

    private boolean isDatabase(SpanFieldReader span) {
        int name = 0;
        for (int i = 0; i < databases.length && name == 0; i++) {
            name = values.ofResourceOrSpan(span, databases[i]);
        }
        if (name == 0) {
            return false;
        }
        begin(span, multiplier.of(span));
        edge.client = service;
        edge.server = databaseServer(span, name);
        edge.connectionType = databaseText;
        edge.clientDimensions = spanDimensions;
        end(span.seconds(), span.seconds());
        return true;
    }

    private int databaseServer(SpanFieldReader span, int name) {
        int server = 0;
        for (int i = 0; i < peerService.length && server == 0; i++) {
            server = values.of(span.attributes, peerService[i]);
        }
        if (server == 0) {
            server = values.of(span.attributes, serverAddress);
        }
        if (server != 0) {
            return server;
        }
        AttributeValue address = span.attributes.get(networkAddress);
        if (!LabelValues.has(span.attributes, networkAddress)) {
            return name;
        }
        values.beginJoin();
        values.join(address);
        if (span.attributes.has(networkPort)) {
            values.join(new byte[] {':'}, 0, 1);
            values.join(span.attributes.get(networkPort));
        }
        return values.joined();
    }

    private void pair(SpanFieldReader span, boolean client, long key) {
        int other = store.find(span.traceIdHigh, span.traceIdLow, key);
        if (other < 0 || isSameSide(store.half[other], client)) {
            int entry = store(span, client, key);
            if (store.takeEvicted(entry)) {
                // The entry's other half is gone, so it would only displace a span that can still
                // match.
                giveUp(entry, true);
                store.remove(entry);
            } else {
                makeRoom(entry);
            }
        } else if (store.half[other] == Half.FILTERED) {
            store.remove(other);
        } else {
            complete(span, client, other);
            if (span.kind == PRODUCER) {
                consumers(span, key);
            }
        }
    }

    /**
     * Evicts one entry if the store is too full. The oldest goes if it is unlikely to match any
     * more. Otherwise it is the next to match, as in a burst, and the newest goes.
     */
    private void makeRoom(int newest) {
        if (!store.isOverfull()) {
            return;
        }
        int oldest = store.oldest();
        int victim = isWaiting(oldest) && !isOverdue(oldest) ? newest : oldest;
        giveUp(victim, true);
        store.evict(victim);
        lastEvictionMillis = registry.nowMillis();
    }

    private boolean isWaiting(int e) {
        return store.half[e] == Half.CLIENT || store.half[e] == Half.SERVER;
    }

    private boolean isOverdue(int e) {
        return store.expiresMillis[e] - waitMillis + USUAL_WAIT_MILLIS <= registry.nowMillis();
    }

    /** A message may have several consumers, both waiting and still to arrive. */
    private void consumers(SpanFieldReader span, long key) {
        int other = store.find(span.traceIdHigh, span.traceIdLow, key);
        while (other >= 0 && store.half[other] == Half.SERVER) {
            complete(span, true, other);
            other = store.find(span.traceIdHigh, span.traceIdLow, key);
        }
        if (isRoomForMatched()) {
            int entry = store(span, true, key);
            store.half[entry] = Half.MATCHED_CLIENT;
            if (store.isOverfull()) {
                store.remove(entry);
            }
        }
    }

    /**
     * Returns whether there is room for an already matched entry, which must not displace an
     * unmatched one.
     */
    private boolean isRoomForMatched() {
        return store.size() <= store.most() / 2;
    }

    private static boolean isSameSide(Half half, boolean client) {
        return client ? half == Half.CLIENT || half == Half.MATCHED_CLIENT : half == Half.SERVER;
    }

    /** Stores an unmatched span, and returns its entry. */
    private int store(SpanFieldReader span, boolean client, long key) {
        int e = store.add(span.traceIdHigh, span.traceIdLow, key);
        store.half[e] = client ? Half.CLIENT : Half.SERVER;
        store.expiresMillis[e] = registry.nowMillis() + waitMillis;
        store.service[e] = service;
        store.peer[e] = client ? firstOf(span, peers) : span.parentId == 0 ? callerOf(span) : 0;
        store.failed[e] = span.statusCode == STATUS_ERROR;
        store.messaging[e] = span.kind >= PRODUCER;
        store.seconds[e] = span.seconds();
        store.multiplier[e] = multiplier.of(span);
        store.handoverNanos[e] = client ? span.endNanos : span.startNanos;
        if (dimensions.length > 0) {
            if (store.dimensions[e] == null) {
                store.dimensions[e] = new int[dimensions.length];
            }
            System.arraycopy(spanDimensions, 0, store.dimensions[e], 0, dimensions.length);
        }
        return e;
    }

    private void complete(SpanFieldReader span, boolean client, int other) {
        begin(span, Math.max(store.multiplier[other], multiplier.of(span)));
        edge.client = client ? service : store.service[other];
        edge.server = client ? store.service[other] : service;
        edge.clientDimensions = client ? spanDimensions : store.dimensions[other];
        edge.serverDimensions = client ? store.dimensions[other] : spanDimensions;
        edge.clientLast = client;
        edge.failed |= store.failed[other];
        if (span.kind >= PRODUCER || store.messaging[other]) {
            edge.connectionType = messagingText;
            long sent = client ? span.endNanos : store.handoverNanos[other];
            long received = client ? store.handoverNanos[other] : span.startNanos;
            edge.messagingSeconds = Math.max(0, (received - sent) / NANOS);
        }
        double here = span.seconds();
        double there = store.seconds[other];
        if (!client && store.messaging[other] && isRoomForMatched()) {
            store.half[other] = Half.MATCHED_CLIENT;
        } else {
            store.remove(other);
        }
        end(client ? here : there, client ? there : here);
    }

    private void begin(SpanFieldReader span, double times) {
        edge.connectionType = 0;
        edge.virtualNode = 0;
        edge.clientDimensions = null;
        edge.serverDimensions = null;
        edge.clientLast = false;
        edge.messagingSeconds = 0;
        edge.failed = span.statusCode == STATUS_ERROR;
        edge.multiplier = times;
        edge.traceIdHigh = span.traceIdHigh;
        edge.traceIdLow = span.traceIdLow;
    }

    private void end(double clientSeconds, double serverSeconds) {
        edge.clientSeconds = clientSeconds;
        edge.serverSeconds = serverSeconds;
        if (!series.add(edge)) {
            invalidEdges++;
        }
    }

    // ---- time ----

    /** Expires halves that have waited long enough. */
    void expire() {
        long now = registry.nowMillis();
        for (int e = store.oldest(); e >= 0 && store.expiresMillis[e] <= now; e = store.oldest()) {
            giveUp(e, false);
            store.remove(e);
        }
        if (now - lastEvictionMillis >= waitMillis) {
            store.forgetEvicted();
        }
        store = store.shrunk();
    }

    /**
     * Counts an entry whose other half is no longer awaited.
     *
     * @param early whether it is evicted to make room
     */
    private void giveUp(int e, boolean early) {
        boolean client = store.half[e] == Half.CLIENT;
        if (isWaiting(e) && store.peer[e] != 0) {
            withPeer(e, client);
        } else if (isWaiting(e)) {
            if (early) {
                droppedSpans++;
            } else {
                unmatched(e, client);
            }
        }
    }

    private void unmatched(int e, boolean client) {
        expiredClients += client ? 1 : 0;
        expiredServers += client ? 0 : 1;
        unmatched.add(store.service[e], client, store.traceIdHigh[e], store.traceIdLow[e]);
    }

    /**
     * Records the edge of an unmatched client that names its peer, or of a server without a parent.
     */
    private void withPeer(int e, boolean client) {
        edge.client = client ? store.service[e] : store.peer[e];
        edge.server = client ? store.peer[e] : store.service[e];
        edge.connectionType = virtualText;
        edge.virtualNode = client ? serverText : clientText;
        edge.clientDimensions = client ? store.dimensions[e] : null;
        edge.serverDimensions = client ? null : store.dimensions[e];
        edge.clientLast = false;
        edge.messagingSeconds = 0;
        edge.failed = store.failed[e];
        edge.multiplier = store.multiplier[e];
        edge.traceIdHigh = store.traceIdHigh[e];
        edge.traceIdLow = store.traceIdLow[e];
        end(store.seconds[e], store.seconds[e]);
    }

    /**
     * Counts the calls to peers that have not sent a span in the usual time, and ends its series.
     */
    void close() {
        for (int e = store.oldest(); e >= 0 && isOverdue(e); e = store.newerThan(e)) {
            giveUp(e, false);
        }
        registry.end(series.group());
        store.close();
    }

    /** Marks the texts that are in use beside those of series. */
    void markTexts(BitSet texts) {
        unmatched.mark(texts);
        for (int e = store.oldest(); e >= 0; e = store.newerThan(e)) {
            if (store.half[e] != Half.FILTERED) {
                texts.set(store.service[e]);
                texts.set(store.peer[e]);
                for (int d = 0; d < dimensions.length; d++) {
                    texts.set(store.dimensions[e][d]);
                }
            }
        }
    }

    // ---- status ----

    /** Spans that were evicted so far. */
    long dropped() {
        return droppedSpans;
    }

    /** The totals so far. */
    EdgeCounts counts() {
        return new EdgeCounts(
                series.count(),
                store.size(),
                store.most(),
                filteredSpans,
                invalidEdges,
                namelessSpans,
                droppedSpans,
                expiredClients,
                expiredServers);
    }

    /** Services whose spans found no other half, most spans first. */
    List<UnmatchedService> unmatched() {
        return unmatched.list(registry.texts());
    }
}
