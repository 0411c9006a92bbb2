package io.tempo.core.facts;

import io.tempo.core.calls.CallStep;
import io.tempo.core.calls.ProxyRole;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.traceql.SpanKind;

/**
 * The properties of a span that the diagnosis needs, apart from its ids and times. Many spans share
 * one type, so a span row stores only the type's number.
 *
 * @param service the full name of the service
 * @param isRoot whether the spans were sent without a parent
 * @param reportsSuccess whether the spans have a response code or the status ok, which shows that
 *     they recovered from errors below them. Always true for client and producer spans
 * @param isPoll whether the spans ask a queue for messages, and so last as long as the queue is
 *     empty
 * @param peer the dependency that a client or producer span calls; otherwise ""
 * @param call the call that each of the spans represents in the service map; null if they represent
 *     none
 * @param adjustedCount how many spans each one represents because of sampling
 * @param isWeightOfTrace whether that count also holds for the trace's spans in other fragments
 * @param isUnsampled whether the spans say that their count is 1, whatever that of their trace is
 * @param isProbe whether the spans are health checks or scrapes, if they begin their trace
 * @param isSkippedSidecar whether the spans only pass a call on; see {@link
 *     io.tempo.core.calls.SidecarFilter}
 * @param request the outcome of the request to their service that each of the spans represents;
 *     null if they represent none. See {@link io.tempo.core.columns.RequestOutcomes}
 */
public record SpanDimensions(
        String service,
        String operation,
        SpanKind kind,
        SpanOutcome outcome,
        boolean isRoot,
        boolean reportsSuccess,
        boolean isDatabase,
        boolean isPoll,
        String peer,
        Call call,
        Deployment deployment,
        double adjustedCount,
        boolean isWeightOfTrace,
        boolean isUnsampled,
        boolean isProbe,
        ProxyRole proxy,
        boolean isSkippedSidecar,
        Protocol protocol,
        SpanOutcome request) {

    /** A connection that lasts this long may be meant to stay open. */
    static final long STREAM_NANOS = 120_000_000_000L;

    /** The protocols whose spans are not plain requests. The order is stored in indexes. */
    public enum Protocol {
        OTHER,
        /** The spans are RPCs of at least {@link #STREAM_NANOS}, which may be streams. */
        LONG_RPC,
        /** The spans have the HTTP status 101, and last as long as their connection. */
        UPGRADE,
        /** The spans are operations of GraphQL, JSON-RPC or MCP that name their request. */
        BODY_OPERATION
    }

    /**
     * A call between services or to a dependency, described by the TraceQL intrinsics of its span.
     *
     * @param parentService the full name of the service of the span's caller; "" if it has none
     * @param target a {@link io.tempo.core.calls.CallTarget#text}
     */
    public record Call(String parentService, String target, SpanOutcome outcome) {}

    /** Returns whether the spans have any outcome other than ok. */
    public boolean hasError() {
        return outcome != SpanOutcome.OK;
    }

    /**
     * Returns whether the spans were made only to carry {@link LogRecordSpans}. Such spans are left
     * out of {@link SpanFacts}.
     */
    public boolean isLoggedException() {
        return operation.equals(LogRecordSpans.SPAN_NAME) && reportsSuccess && !hasError();
    }

    /** Returns whether the spans are calls to another process: client or producer spans. */
    public boolean isOutgoing() {
        return kind == SpanKind.CLIENT || kind == SpanKind.PRODUCER;
    }

    /**
     * Returns whether work enters a service through the spans: they are roots, server spans or
     * consumer spans.
     */
    public boolean isEntry() {
        return isRoot || kind == SpanKind.SERVER || kind == SpanKind.CONSUMER;
    }

    /** Returns whether the spans last as long as a queue is empty or a connection is open. */
    public boolean isWait() {
        return isPoll || protocol == Protocol.UPGRADE;
    }

    /** Returns whether client spans of this type are only steps; see {@link CallStep}. */
    public boolean isStep() {
        return call == null && CallStep.of(operation, hasError()) != CallStep.NONE;
    }

    /** Returns how many spans each one represents in a trace whose root has the given weight. */
    public double adjustedCountIn(double traceWeight) {
        return adjustedCount == 1 && !isUnsampled ? traceWeight : adjustedCount;
    }

    /** Returns whether the spans belong to the request of a parent in another fragment. */
    public boolean continuesRequestOf(SpanDimensions parent) {
        return kind == SpanKind.SERVER && parent.kind == kind && worksWithin(parent);
    }

    /** Returns whether the spans and a parent are server or internal spans of one service. */
    public boolean worksWithin(SpanDimensions parent) {
        return staysInRequest()
                && parent.staysInRequest()
                && service.equals(parent.service)
                && !parent.proxy.isSidecar();
    }

    /**
     * Returns whether the spans are requests, unless an orphan is between them and a server span.
     */
    public boolean mayBeRequestWithin(SpanDimensions orphan) {
        return kind == SpanKind.SERVER
                && request != null
                && orphan.kind != kind
                && worksWithin(orphan);
    }

    private boolean staysInRequest() {
        return !isOutgoing() && kind != SpanKind.CONSUMER;
    }

    /** Returns whether the spans only receive the message of a child in another fragment. */
    public boolean receivesFor(SpanDimensions child) {
        return isPoll
                && kind == SpanKind.CONSUMER
                && child.kind == kind
                && service.equals(child.service);
    }
}
