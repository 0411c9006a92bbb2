package io.tempo.querier.api;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Cuts messages that are too large for one gRPC message: the elements of their list are spread over
 * several, and all other fields are repeated in each, but for those that only the last one has.
 *
 * @param maxBytes size from which a message is cut; 0 for never
 */
record MessageSplitter(int maxBytes) {

    /** Fields that belong to the end of an answer. */
    private static final Set<String> LAST_ONLY = Set.of("status", "message");

    /** The list of a streamed answer, which is the first field of each. */
    static FieldDescriptor list(Message answer) {
        return answer.getDescriptorForType().findFieldByNumber(1);
    }

    /** Cuts a message; a single element that is too large stays whole. */
    <M extends Message> List<M> split(M message) {
        if (maxBytes == 0 || message.getSerializedSize() <= maxBytes) {
            return List.of(message);
        }
        FieldDescriptor elements = list(message);
        Message last = message.toBuilder().clearField(elements).build();
        Message.Builder builder = last.toBuilder();
        last.getAllFields().keySet().stream()
                .filter(field -> LAST_ONLY.contains(field.getName()))
                .forEach(builder::clearField);
        Message rest = builder.build();
        int overhead = last.getSerializedSize();
        List<M> parts = new ArrayList<>();
        Message.Builder part = rest.toBuilder();
        int bytes = overhead;
        for (int i = 0; i < message.getRepeatedFieldCount(elements); i++) {
            Object element = message.getRepeatedField(elements, i);
            int size = size(element);
            if (bytes + size > maxBytes && part.getRepeatedFieldCount(elements) > 0) {
                parts.add(typed(part.build()));
                part = rest.toBuilder();
                bytes = overhead;
            }
            part.addRepeatedField(elements, element);
            bytes += size;
        }
        parts.add(typed(last.toBuilder().setField(elements, part.getField(elements)).build()));
        return parts;
    }

    /** An element with its tag and length. */
    private static int size(Object element) {
        int length =
                element instanceof Message message
                        ? message.getSerializedSize()
                        : element.toString().length() * 3;
        return length + 8;
    }

    @SuppressWarnings("unchecked") // a copy of a message has its type
    static <M extends Message> M typed(Message message) {
        return (M) message;
    }
}
