package io.tempo.distributor.format;

import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.opentelemetry.proto.common.v1.InstrumentationScope;
import io.opentelemetry.proto.resource.v1.Resource;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.otlp.ProtoWriter;
import io.tempo.core.otlp.SpanRejection;
import io.tempo.core.server.RequestException;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Collects converted spans by resource and scope, and encodes them as one {@code
 * ExportTraceServiceRequest}. Spans are held in encoded form. Not thread-safe.
 */
public final class OtlpAssembler {

    /** The budget that the request is charged to while it grows. */
    @FunctionalInterface
    public interface Memory {

        /** No limit, for input whose size is bounded by other means. */
        Memory UNLIMITED = bytes -> {};

        /** Acquires more bytes, or refuses the request. */
        void acquire(long bytes) throws RequestException;
    }

    /**
     * The memory per byte: each is in a buffer that grows by doubling, and once more in the result.
     */
    private static final int COPIES = 3;

    /** Heap bytes of the objects around a resource or scope. */
    private static final int GROUP_BYTES = 256;

    private final Memory memory;
    private final List<Group> groups = new ArrayList<>();
    private final Map<ByteString, Group> byResource = new HashMap<>();
    private int encodedBytes;
    private int discarded;
    private String firstDiscarded;

    /** An empty request. */
    public OtlpAssembler(Memory memory) {
        this.memory = memory;
    }

    /** The spans of one resource. */
    final class Group {

        private final Map<InstrumentationScope, ProtoWriter> scopes = new LinkedHashMap<>(2);
        private ByteString resource = ByteString.EMPTY;

        /** Sets the resource, before or after its spans are added. */
        void resource(Tags attributes) throws RequestException {
            resource(encode(attributes));
        }

        private void resource(ByteString encoded) throws RequestException {
            charge(encoded.size());
            resource = encoded;
        }

        void add(InstrumentationScope scope, Span span) throws RequestException {
            ProtoWriter spans = scopes.get(scope);
            if (spans == null) {
                memory.acquire(GROUP_BYTES);
                charge(scope.getSerializedSize());
                spans = new ProtoWriter(0);
                spans.bytes(1, scope.toByteArray());
                scopes.put(scope, spans);
            }
            charge(span.getSerializedSize());
            spans.bytes(2, span.toByteArray());
        }
    }

    /** A new group, whose resource is empty until it is set. */
    Group group() throws RequestException {
        memory.acquire(GROUP_BYTES);
        Group group = new Group();
        groups.add(group);
        return group;
    }

    /** The group of the resource with these attributes. */
    Group group(Tags attributes) throws RequestException {
        ByteString resource = encode(attributes);
        Group group = byResource.get(resource);
        if (group == null) {
            group = group();
            group.resource(resource);
            byResource.put(resource, group);
        }
        return group;
    }

    private static ByteString encode(Tags attributes) {
        return Resource.newBuilder().addAllAttributes(attributes.toOtlp()).build().toByteString();
    }

    private void charge(int bytes) throws RequestException {
        int withHeader = bytes + 6;
        memory.acquire((long) COPIES * withHeader);
        encodedBytes += withHeader;
    }

    /** Counts a span that cannot be converted. */
    void discard(String reason) {
        if (discarded++ == 0) {
            firstDiscarded = reason;
        }
    }

    /** The spans that could not be converted; empty if all could. */
    public Optional<SpanRejection> discarded() {
        return discarded == 0
                ? Optional.empty()
                : Optional.of(
                        new SpanRejection(
                                SpanRejection.Reason.INVALID_VALUE, discarded, firstDiscarded));
    }

    /**
     * Refuses a message whose spans were all discarded.
     *
     * @throws RequestException INVALID_ARGUMENT, with what is wrong with the first
     */
    public void requireValidSpan() throws RequestException {
        if (discarded > 0 && groups.stream().allMatch(group -> group.scopes.isEmpty())) {
            throw new RequestException(Status.Code.INVALID_ARGUMENT, firstDiscarded);
        }
    }

    /** The approximate size of the request so far. */
    int encodedBytes() {
        return encodedBytes;
    }

    /** The encoded request; empty if it has no spans. */
    public byte[] toByteArray() {
        ProtoWriter out = new ProtoWriter(encodedBytes);
        for (Group group : groups) {
            if (group.scopes.isEmpty()) {
                continue;
            }
            int mark = out.begin(1);
            out.bytes(1, group.resource.toByteArray());
            for (ProtoWriter spans : group.scopes.values()) {
                int at = out.room(2, spans.size());
                System.arraycopy(spans.array(), 0, out.array(), at, spans.size());
            }
            out.end(mark);
        }
        return out.toByteArray();
    }
}
