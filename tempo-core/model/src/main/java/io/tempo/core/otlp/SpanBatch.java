package io.tempo.core.otlp;

import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.model.TraceId;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The spans of one request, as ranges of its bytes. Everything in these ranges has been checked by
 * {@link OtlpScanner}: it is well-formed to the last attribute, every singular message field occurs
 * at most once, ids have their right lengths. Spans keep the order of the request, so the spans of
 * one scope, and of one resource, lie together.
 *
 * <p>Resources and scopes are counted as they occur, one for each ResourceSpans and ScopeSpans; the
 * same resource sent twice is two. A resource or scope that was not sent is an empty range.
 *
 * <p>Holds on to the request's array. Thread-safe once made.
 */
public final class SpanBatch {

    private static final SpanRejection.Reason[] REASONS = SpanRejection.Reason.values();

    private static final byte[] SERVICE_NAME = "service.name".getBytes(StandardCharsets.UTF_8);

    /** The tag and the length of an embedded message, at most. */
    private static final int FIELD_BYTES = 6;

    final byte[] body;
    private final int requestOffset;
    private final int wireBytes;

    int spanCount;
    int[] spanOffset;
    int[] spanLength;
    int[] spanScope;
    long[] traceIdHigh;
    long[] traceIdLow;

    int resourceCount;
    int[] resourceOffset = new int[4];
    int[] resourceLength = new int[4];
    private int[] resourceRejected = new int[4];

    int scopeCount;
    int[] scopeOffset = new int[4];
    int[] scopeLength = new int[4];
    int[] scopeResource = new int[4];

    private final int[] rejected = new int[REASONS.length];
    private final String[] rejectionExample = new String[REASONS.length];

    /** Null until it is asked for. */
    private volatile Fingerprint fingerprint;

    private volatile boolean isPossibleDuplicate;

    SpanBatch(byte[] body, int requestOffset, int wireBytes) {
        this.body = body;
        this.requestOffset = requestOffset;
        this.wireBytes = wireBytes;
        int expected = Math.max(8, Math.min(4096, wireBytes / 256));
        spanOffset = new int[expected];
        spanLength = new int[expected];
        spanScope = new int[expected];
        traceIdHigh = new long[expected];
        traceIdLow = new long[expected];
    }

    /** The array that all ranges point into; not to be written to. */
    public byte[] body() {
        return body;
    }

    /** Where the request, or what it was normalised to, begins in {@link #body}. */
    public int requestOffset() {
        return requestOffset;
    }

    /**
     * Bytes of the request as it was scanned, which begin at {@link #requestOffset}: scanning them
     * again gives an equal batch.
     */
    public int wireBytes() {
        return wireBytes;
    }

    /** Identifies the bytes of the request. The first call hashes them. */
    public Fingerprint fingerprint() {
        if (fingerprint == null) {
            fingerprint = Fingerprint.of(body, requestOffset, wireBytes);
        }
        return fingerprint;
    }

    /** Notes that another replica may store these spans too. Call it before storing them. */
    public void markPossibleDuplicate() {
        isPossibleDuplicate = true;
    }

    /** See {@link #markPossibleDuplicate}. */
    public boolean isPossibleDuplicate() {
        return isPossibleDuplicate;
    }

    /** Spans that are right. */
    public int spanCount() {
        return spanCount;
    }

    /** Whether all spans, and at least one, carry log records; see {@link LogRecordSpans}. */
    public boolean isOfLogRecords() {
        for (int s = 0; s < spanCount; s++) {
            boolean isRecord = false;
            WireCursor field = new WireCursor(body, spanOffset[s], spanOffset[s] + spanLength[s]);
            while (field.next()) {
                if (field.field() == Span.NAME_FIELD_NUMBER) {
                    isRecord = LogRecordSpans.isName(body, field.start(), field.length());
                }
            }
            if (!isRecord) {
                return false;
            }
        }
        return spanCount > 0;
    }

    /** Bytes of the encoded Span. */
    public int spanLength(int span) {
        return spanLength[span];
    }

    /** Resource of a span. */
    public int spanResource(int span) {
        return scopeResource[spanScope[span]];
    }

    /** Bytes 0 to 7 of a span's trace id. */
    public long traceIdHigh(int span) {
        return traceIdHigh[span];
    }

    /** Bytes 8 to 15 of a span's trace id. */
    public long traceIdLow(int span) {
        return traceIdLow[span];
    }

    public TraceId traceId(int span) {
        return new TraceId(traceIdHigh[span], traceIdLow[span]);
    }

    public int resourceCount() {
        return resourceCount;
    }

    /** Where the encoded Resource begins. */
    public int resourceOffset(int resource) {
        return resourceOffset[resource];
    }

    /** Bytes of the encoded Resource. */
    public int resourceLength(int resource) {
        return resourceLength[resource];
    }

    /** The {@code service.name} of a resource; "" if it has none that is a string. */
    public String serviceName(int resource) {
        int from = resourceOffset[resource];
        WireCursor fields = new WireCursor(body, from, from + resourceLength[resource]);
        AttributeCursor attribute = new AttributeCursor();
        while (fields.next()) {
            if (fields.field() != SpanFieldReader.RESOURCE_ATTRIBUTES) {
                continue;
            }
            attribute.split(body, fields.start(), fields.end());
            int key = attribute.keyOffset();
            if (Arrays.equals(
                    body, key, key + attribute.keyLength(), SERVICE_NAME, 0, SERVICE_NAME.length)) {
                WireCursor value = new WireCursor(body, attribute.valueFrom(), attribute.valueEnd());
                return value.next() && value.field() == 1
                        ? new String(body, value.start(), value.length(), StandardCharsets.UTF_8)
                        : "";
            }
        }
        return "";
    }

    /** Spans of a resource that were left out. */
    public int rejectedSpans(int resource) {
        return resourceRejected[resource];
    }

    /**
     * Encodes a range of the spans, with their resources and scopes, as a request of their own.
     * Schema URLs are left out.
     *
     * @param to exclusive
     */
    public byte[] encode(int from, int to) {
        return encode(IntStream.range(from, to).toArray());
    }

    /** Likewise, the spans of these ascending numbers. */
    public byte[] encode(int[] spans) {
        ProtoWriter out = new ProtoWriter(encodedBytes(spans));
        encode(spans, out);
        return out.toByteArray();
    }

    /** The room with which a {@link ProtoWriter} rarely grows to encode these spans. */
    public int encodedBytes(int[] spans) {
        long bytes = ProtoWriter.SPARE_BYTES;
        int scope = -1;
        for (int span : spans) {
            bytes += FIELD_BYTES + spanLength[span];
            if (spanScope[span] != scope) {
                scope = spanScope[span];
                bytes += 4L * FIELD_BYTES + scopeLength[scope];
                bytes += resourceLength[scopeResource[scope]];
            }
        }
        // A resource counts once for each of its scopes, which a request can make excessive.
        return (int) Math.min(bytes, (long) wireBytes + ProtoWriter.SPARE_BYTES);
    }

    /** As {@link #encode(int[])}, after what a writer already has. */
    public void encode(int[] spans, ProtoWriter out) {
        for (int i = 0; i < spans.length; ) {
            int resource = spanResource(spans[i]);
            int resourceSpans = out.begin(1);
            out.bytes(1, body, resourceOffset[resource], resourceLength[resource]);
            while (i < spans.length && spanResource(spans[i]) == resource) {
                int scope = spanScope[spans[i]];
                int scopeSpans = out.begin(2);
                out.bytes(1, body, scopeOffset[scope], scopeLength[scope]);
                for (; i < spans.length && spanScope[spans[i]] == scope; i++) {
                    out.bytes(2, body, spanOffset[spans[i]], spanLength[spans[i]]);
                }
                out.end(scopeSpans);
            }
            out.end(resourceSpans);
        }
    }

    /** The spans of these ascending numbers, as the batch of a request of their own. */
    public SpanBatch select(int[] spans) {
        try {
            return OtlpScanner.scan(encode(spans));
        } catch (OtlpException e) {
            throw new IllegalStateException("a part of a valid request is invalid", e);
        }
    }

    /** Spans that were left out. */
    public int rejectedSpans() {
        int sum = 0;
        for (int n : rejected) {
            sum += n;
        }
        return sum;
    }

    /** The reasons for which spans were left out; empty if none was. */
    public List<SpanRejection> rejections() {
        List<SpanRejection> result = new ArrayList<>();
        for (SpanRejection.Reason reason : REASONS) {
            int i = reason.ordinal();
            if (rejected[i] > 0) {
                result.add(new SpanRejection(reason, rejected[i], rejectionExample[i]));
            }
        }
        return result;
    }

    /** Counts spans that were left out earlier, when the request was converted to OTLP. */
    public void addRejection(SpanRejection rejection) {
        int reason = rejection.reason().ordinal();
        if (rejected[reason] == 0) {
            rejectionExample[reason] = rejection.example();
        }
        rejected[reason] += rejection.spans();
    }

    /** The number of distinct traces, counted in each call. */
    public int traceCount() {
        return TraceGroups.number(this, new int[spanCount]);
    }

    /** The spans regrouped by trace. */
    public TraceGroups byTrace() {
        return new TraceGroups(this);
    }

    int addResource() {
        if (resourceCount == resourceOffset.length) {
            resourceOffset = Arrays.copyOf(resourceOffset, resourceCount * 2);
            resourceLength = Arrays.copyOf(resourceLength, resourceCount * 2);
            resourceRejected = Arrays.copyOf(resourceRejected, resourceCount * 2);
        }
        return resourceCount++;
    }

    void resource(int resource, int offset, int length) {
        resourceOffset[resource] = offset;
        resourceLength[resource] = length;
    }

    int addScope(int resource) {
        if (scopeCount == scopeOffset.length) {
            scopeOffset = Arrays.copyOf(scopeOffset, scopeCount * 2);
            scopeLength = Arrays.copyOf(scopeLength, scopeCount * 2);
            scopeResource = Arrays.copyOf(scopeResource, scopeCount * 2);
        }
        scopeResource[scopeCount] = resource;
        return scopeCount++;
    }

    void scope(int scope, int offset, int length) {
        scopeOffset[scope] = offset;
        scopeLength[scope] = length;
    }

    void addSpan(int scope, int offset, int length, long idHigh, long idLow) {
        int s = spanCount;
        if (s == spanOffset.length) {
            int n = s * 2;
            spanOffset = Arrays.copyOf(spanOffset, n);
            spanLength = Arrays.copyOf(spanLength, n);
            spanScope = Arrays.copyOf(spanScope, n);
            traceIdHigh = Arrays.copyOf(traceIdHigh, n);
            traceIdLow = Arrays.copyOf(traceIdLow, n);
        }
        spanOffset[s] = offset;
        spanLength[s] = length;
        spanScope[s] = scope;
        traceIdHigh[s] = idHigh;
        traceIdLow[s] = idLow;
        spanCount = s + 1;
    }

    /** Counts a span that is left out; true if the reason still lacks an example. */
    boolean reject(SpanRejection.Reason reason) {
        resourceRejected[resourceCount - 1]++;
        return rejected[reason.ordinal()]++ == 0;
    }

    void rejectionExample(SpanRejection.Reason reason, String example) {
        rejectionExample[reason.ordinal()] = example;
    }
}
