package io.tempo.core.load;

import static io.tempo.core.load.LoadTemplate.utf8;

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
        int at = out.room(1, 16);
        BigEndian.putLong(out.array(), at, hash(trace, -2));
        BigEndian.putLong(out.array(), at + 8, hash(trace, -3));
        spanId(2, trace, id);
        if (parent != 0) {
            spanId(4, trace, parent);
        }
        out.bytes(5, utf8(name));
        out.varint(6, kind);
    }

    private void spanId(int field, long trace, long id) {
        int at = out.room(field, 8);
        BigEndian.putLong(out.array(), at, hash(trace, id));
    }

    final void attribute(String key, String value) {
        LoadTemplate.string(out, 9, key, value);
    }

    final void attribute(String key, int value) {
        LoadTemplate.integer(out, 9, key, value);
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

    /** Marks the span as failed, with an exception event. */
    final void exception(long timeNanos, String stackTrace) {
        int event = out.begin(11);
        out.fixed64(1, timeNanos);
        out.bytes(2, utf8("exception"));
        LoadTemplate.string(out, 3, "exception.type", "java.io.IOException");
        LoadTemplate.string(out, 3, "exception.stacktrace", stackTrace);
        out.end(event);
        int status = out.begin(15);
        out.varint(3, LoadTemplate.STATUS_CODE_ERROR);
        out.end(status);
    }

    final void endSpan(long endNanos, long durationNanos) {
        out.fixed64(7, endNanos - durationNanos);
        out.fixed64(8, endNanos);
        out.end(span);
        spans++;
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
