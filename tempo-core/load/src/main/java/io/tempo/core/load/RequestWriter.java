package io.tempo.core.load;

import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.model.BigEndian;
import io.tempo.core.otlp.ProtoWriter;

import java.util.HexFormat;
import java.util.SplittableRandom;

/** Encodes requests of one resource and one scope, whose spans a subclass describes. */
abstract class RequestWriter implements RequestSource {

    static final long MILLISECOND = 1_000_000;

    private static final byte[] SCOPE = LoadTemplate.scope(0);

    private final long seed;
    private final ProtoWriter out = new ProtoWriter(1 << 14);
    private final SpanWriter fields = new SpanWriter(out, Span.ATTRIBUTES_FIELD_NUMBER);
    private SplittableRandom random;
    private int spans;
    private int span;

    RequestWriter(long seed) {
        this.seed = seed;
    }

    /** The encoded Resource of a request. */
    abstract byte[] resource(long number);

    /** Writes the spans of a request, each from {@link #beginSpan} to {@link #endSpan}. */
    abstract void writeSpans(long number, long nowNanos);

    @Override
    public final byte[] request(long number, long nowNanos) {
        random = new SplittableRandom(hash(number, -1));
        spans = 0;
        out.clear();
        int resourceSpans = out.begin(1);
        out.bytes(1, resource(number));
        int scopeSpans = out.begin(2);
        out.bytes(1, SCOPE);
        writeSpans(number, nowNanos);
        out.end(scopeSpans);
        out.end(resourceSpans);
        return out.toByteArray();
    }

    @Override
    public final int spanCount() {
        return spans;
    }

    /**
     * Begins a span. Its ids follow from the numbers, so that other requests can refer to them.
     *
     * @param id above 0, and unique in the trace
     * @param parent 0 for none
     */
    final void beginSpan(long trace, long id, long parent, String name, int kind) {
        span = out.begin(2);
        byte[] traceId = new byte[16];
        BigEndian.putLong(traceId, 0, hash(trace, -2));
        BigEndian.putLong(traceId, 8, hash(trace, -3));
        fields.ids(traceId, hash(trace, id), parent == 0 ? 0 : hash(trace, parent))
                .operation(name, Span.SpanKind.forNumber(kind));
    }

    final void attribute(String key, String value) {
        fields.text(key, value);
    }

    final void attribute(String key, int value) {
        fields.integer(key, value);
    }

    /** The attributes of a handled HTTP request: about 400 bytes. */
    final void httpAttributes(String object) {
        String id = Integer.toString(below(1_000_000));
        attribute("http.request.method", below(4) == 0 ? "POST" : "GET");
        attribute("http.route", "/api/v1/" + object + "/{id}");
        attribute("url.full", "https://shop.example/api/v1/" + object + "/" + id + "?page=2");
        attribute("http.response.status_code", 200);
        attribute("http.response.body.size", below(20_000));
        attribute("enduser.id", "user-" + below(50_000));
        attribute("request.id", hex() + hex());
        attribute("client.address", "10.4." + below(16) + "." + below(256));
        attribute("network.protocol.version", "1.1");
    }

    final void endSpan(long endNanos, long durationNanos) {
        fields.times(endNanos - durationNanos, endNanos);
        out.end(span);
        spans++;
    }

    /** Counts a span that the caller encodes itself, and returns the scope to append it to. */
    final ProtoWriter addSpan() {
        spans++;
        return out;
    }

    /** A random number from 0 to {@code bound - 1}, from the request's own sequence. */
    final int below(int bound) {
        return random.nextInt(bound);
    }

    final String any(String[] texts) {
        return texts[below(texts.length)];
    }

    /** Sixteen random hex digits. */
    final String hex() {
        return HexFormat.of().toHexDigits(random.nextLong());
    }

    /**
     * A random number that depends only on the seed and two numbers, so that all requests agree on
     * it.
     */
    final long hash(long first, long second) {
        return LoadShape.mix(LoadShape.mix(LoadShape.mix(~seed) + first) + second);
    }
}
