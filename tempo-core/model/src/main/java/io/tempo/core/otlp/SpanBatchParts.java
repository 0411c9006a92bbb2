package io.tempo.core.otlp;

/**
 * Encodes some spans of a batch as an export request of their own. The spans keep their order,
 * resources and scopes. Cost: two passes over the spans and one copy of the chosen bytes.
 */
public final class SpanBatchParts {
    /** Length-delimited field 1: resource_spans, resource, scope. */
    private static final byte FIELD_1 = 0x0A;

    /** Length-delimited field 2: scope_spans, spans. */
    private static final byte FIELD_2 = 0x12;

    private SpanBatchParts() {}

    /**
     * Encodes the spans of one part.
     *
     * @param parts for each span of the batch, the number of its part
     */
    public static byte[] encode(SpanBatch batch, int[] parts, int part) {
        // Sizes of the ScopeSpans and ResourceSpans messages; 0 for those without a chosen span.
        int[] scopeBytes = new int[batch.scopeCount];
        int[] resourceBytes = new int[batch.resourceCount];
        for (int s = 0; s < batch.spanCount; s++) {
            if (parts[s] == part) {
                scopeBytes[batch.spanScope[s]] += fieldBytes(batch.spanLength[s]);
            }
        }
        for (int scope = 0; scope < scopeBytes.length; scope++) {
            if (scopeBytes[scope] > 0) {
                scopeBytes[scope] += fieldBytes(batch.scopeLength[scope]);
                resourceBytes[batch.scopeResource[scope]] += fieldBytes(scopeBytes[scope]);
            }
        }
        int total = 0;
        for (int resource = 0; resource < resourceBytes.length; resource++) {
            if (resourceBytes[resource] > 0) {
                resourceBytes[resource] += fieldBytes(batch.resourceLength[resource]);
                total += fieldBytes(resourceBytes[resource]);
            }
        }

        byte[] out = new byte[total];
        int at = 0;
        int scope = -1;
        int resource = -1;
        for (int s = 0; s < batch.spanCount; s++) {
            if (parts[s] != part) {
                continue;
            }
            if (batch.spanResource(s) != resource) {
                resource = batch.spanResource(s);
                at = header(out, at, FIELD_1, resourceBytes[resource]);
                at = header(out, at, FIELD_1, batch.resourceLength[resource]);
                at =
                        copy(
                                batch,
                                batch.resourceOffset[resource],
                                batch.resourceLength[resource],
                                out,
                                at);
            }
            if (batch.spanScope[s] != scope) {
                scope = batch.spanScope[s];
                at = header(out, at, FIELD_2, scopeBytes[scope]);
                at = header(out, at, FIELD_1, batch.scopeLength[scope]);
                at = copy(batch, batch.scopeOffset[scope], batch.scopeLength[scope], out, at);
            }
            at = header(out, at, FIELD_2, batch.spanLength[s]);
            at = copy(batch, batch.spanOffset[s], batch.spanLength[s], out, at);
        }
        return out;
    }

    private static int fieldBytes(int length) {
        return 1 + Varint.size(length) + length;
    }

    private static int header(byte[] out, int at, byte tag, int length) {
        out[at] = tag;
        return Varint.put(out, at + 1, length);
    }

    private static int copy(SpanBatch batch, int offset, int length, byte[] out, int at) {
        System.arraycopy(batch.body, offset, out, at, length);
        return at + length;
    }
}
