package io.tempo.core.block;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanColumnsBuilder;
import io.tempo.core.model.ValueType;
import io.tempo.core.parquet.LeafData;

import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * Reads the spans of some traces without attributes. Resources have only {@code service.name};
 * scopes, events and links are empty.
 */
final class OutlineSpanAssembler {

    private static final int SPAN_LEVEL = 3;
    private static final byte[] SERVICE_NAME = "service.name".getBytes(StandardCharsets.UTF_8);

    private final RowRange rows;
    private final BlockSchema schema;
    private final SpanColumnsBuilder b = new SpanColumnsBuilder();

    private OutlineSpanAssembler(RowRange rows) {
        this.rows = rows;
        this.schema = rows.schema;
    }

    static SpanColumns read(RowRange rows) throws IOException {
        return new OutlineSpanAssembler(rows).read();
    }

    private SpanColumns read() throws IOException {
        if (rows.rows() > 0) {
            rows.prefetch(
                    rows.withValues(
                            schema.traceId,
                            schema.resourceServiceName,
                            schema.spanId,
                            schema.spanParentId,
                            schema.spanName,
                            schema.spanKind,
                            schema.spanStart,
                            schema.spanDuration,
                            schema.spanStatusCode,
                            eventLeaf(),
                            linkLeaf()));
            LeafData start = rows.read(schema.spanStart);
            rows.structure(start);
            spans(resources(), start.numbers());
        }
        return b.columns();
    }

    private int eventLeaf() {
        return schema.eventTimeUnixNano >= 0
                ? schema.eventTimeUnixNano
                : schema.eventTimeSinceStart;
    }

    private int linkLeaf() {
        return schema.spanLinks >= 0 ? schema.spanLinks : schema.linkTraceId;
    }

    /** Adds the resources; gives the builder's ordinal of each. */
    private int[] resources() throws IOException {
        int[] ordinals = new int[rows.structure().resourceCount()];
        LeafData names = rows.readRequired(schema.resourceServiceName, ordinals.length);
        InternedStrings interned = interned(names);
        int key = b.string(SERVICE_NAME, 0, SERVICE_NAME.length);
        OwnerKey owner = new OwnerKey(b);
        for (int r = 0; r < ordinals.length; r++) {
            owner.begin();
            owner.add(key, ValueType.STRING, interned.id(names.ids()[r]));
            ordinals[r] = b.findResource(owner.bytes(), 0, owner.length());
            if (ordinals[r] < 0) {
                b.beginResource();
                owner.replay(b::resourceAttribute);
                ordinals[r] = b.endResource(owner.bytes(), 0, owner.length());
            }
        }
        return ordinals;
    }

    private void spans(int[] resources, long[] start) throws IOException {
        Structure structure = rows.structure();
        int count = structure.spanCount();
        int[] spanResource = structure.spanResource();
        long[] traceIds = rows.traceIds();
        LeafData id = rows.readRequired(schema.spanId, count);
        LeafData parentId = rows.readRequired(schema.spanParentId, count);
        LeafData name = rows.readRequired(schema.spanName, count);
        InternedStrings names = interned(name);
        long[] kind = rows.readRequired(schema.spanKind, count).numbers();
        long[] duration = rows.readRequired(schema.spanDuration, count).numbers();
        long[] statusCode = rows.readRequired(schema.spanStatusCode, count).numbers();
        int[] events = starts(eventLeaf(), count);
        int[] links = schema.spanLinks >= 0 ? null : starts(linkLeaf(), count);
        EncodedLinks encodedLinks = schema.spanLinks >= 0 ? new EncodedLinks(rows, count) : null;
        b.beginScope();
        int scope = b.endScope(new byte[0], 0, 0);
        for (int trace = 0; trace < structure.traceCount(); trace++) {
            int ordinal = b.trace(traceIds[2 * trace], traceIds[2 * trace + 1]);
            int end = structure.traceSpanStart()[trace + 1];
            for (int s = structure.traceSpanStart()[trace]; s < end; s++) {
                b.beginSpan(ordinal, resources[spanResource[s]], scope);
                b.spanId(SpanAssembler.spanId(id, s), SpanAssembler.idLength(id, s));
                b.spanParentId(
                        SpanAssembler.spanId(parentId, s), SpanAssembler.idLength(parentId, s));
                b.spanName(names.id(name.ids()[s]));
                b.spanKind((int) kind[s]);
                b.spanTime(start[s], duration[s]);
                b.spanStatus((int) statusCode[s], 0);
                for (int e = 0; e < entries(events, s); e++) {
                    b.beginEvent();
                    b.endEvent();
                }
                for (int l = 0; l < entries(links, s); l++) {
                    b.beginLink();
                    b.endLink();
                }
                if (encodedLinks != null) {
                    encodedLinks.append(s, b);
                }
                b.endSpan();
            }
        }
    }

    private InternedStrings interned(LeafData data) {
        return new InternedStrings(b, data.strings(), data.valueCount());
    }

    /**
     * Returns where each span's events or links begin, followed by their end; null if there are
     * none.
     */
    private int[] starts(int leaf, int spans) throws IOException {
        LeafData data = rows.mayHaveValues(leaf) ? rows.read(leaf) : null;
        return data == null || data.valueCount() == 0
                ? null
                : rows.starts(leaf, data, SPAN_LEVEL, spans);
    }

    private static int entries(int[] starts, int span) {
        return starts == null ? 0 : starts[span + 1] - starts[span];
    }
}
