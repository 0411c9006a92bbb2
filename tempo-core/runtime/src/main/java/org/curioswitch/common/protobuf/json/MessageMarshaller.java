package org.curioswitch.common.protobuf.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Internal;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.TypeRegistry;
import com.google.protobuf.util.JsonFormat;

import io.tempo.core.json.Json;
import io.tempo.core.json.JsonProblem;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Converts protobuf messages to and from JSON for Armeria's gRPC services, with protobuf's own
 * library. Replaces the class of this name in {@code protobuf-jackson}. That one generates code for
 * each type of message, with a library of 3,000 classes, whenever a gRPC service is created, even
 * if it is never called with JSON. Without this class a start takes about 20% more CPU. Armeria's
 * Gson marshaller is no substitute: in version 1.44, {@code GrpcService.builder()} still needs this
 * class for its error handler.
 *
 * <p>Safe for use by several threads.
 */
public final class MessageMarshaller {

    private final Builder origin;
    private final JsonFormat.Printer printer;
    private final JsonFormat.Parser parser;

    private MessageMarshaller(Builder origin) {
        this.origin = origin;
        TypeRegistry types = TypeRegistry.newBuilder().add(origin.types).build();
        JsonFormat.Printer plain = JsonFormat.printer().usingTypeRegistry(types);
        printer = origin.compact ? plain.omittingInsignificantWhitespace() : plain;
        JsonFormat.Parser strict = JsonFormat.parser().usingTypeRegistry(types);
        parser = origin.lenient ? strict.ignoringUnknownFields() : strict;
    }

    public static Builder builder() {
        return new Builder();
    }

    public Builder toBuilder() {
        return new Builder(origin);
    }

    /**
     * Reads a message in UTF-8 to the end of a stream.
     *
     * @param to receives the fields
     * @throws IOException if the JSON is invalid
     */
    public void mergeValue(InputStream json, Message.Builder to) throws IOException {
        String text = new String(json.readAllBytes(), StandardCharsets.UTF_8);
        try {
            parser.merge(text, to);
        } catch (InvalidProtocolBufferException e) {
            checkSyntax(text);
            throw e;
        }
    }

    /** Reports the position of a syntax error in the project's usual words, not in protobuf's. */
    private static void checkSyntax(String text) throws IOException {
        try {
            Json.MAPPER.readTree(text);
        } catch (JsonProcessingException e) {
            throw new IOException(JsonProblem.of(e).toString(), e);
        }
    }

    /** Writes a message in UTF-8; the stream stays open. */
    public void writeValue(Message message, OutputStream to) throws IOException {
        to.write(printer.print(message).getBytes(StandardCharsets.UTF_8));
    }

    /** Writes a message as the next value of a larger document. */
    public void writeValue(Message message, JsonGenerator to) throws IOException {
        to.writeRawValue(printer.print(message));
    }

    /** Options that differ from protobuf's defaults. */
    public static final class Builder {

        /** The types that a {@code google.protobuf.Any} may hold. */
        private final Set<Descriptor> types;

        private boolean compact;
        private boolean lenient;

        private Builder() {
            types = new LinkedHashSet<>();
        }

        private Builder(Builder other) {
            types = new LinkedHashSet<>(other.types);
            compact = other.compact;
            lenient = other.lenient;
        }

        /** Registers a message type, given any message of it. */
        public Builder register(Message prototype) {
            types.add(prototype.getDescriptorForType());
            return this;
        }

        public Builder register(Class<? extends Message> type) {
            return register(Internal.getDefaultInstance(type));
        }

        public Builder omittingInsignificantWhitespace(boolean is) {
            compact = is;
            return this;
        }

        public Builder ignoringUnknownFields(boolean is) {
            lenient = is;
            return this;
        }

        public MessageMarshaller build() {
            return new MessageMarshaller(new Builder(this));
        }
    }
}
