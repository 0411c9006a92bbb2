package io.tempo.querier.api;

import com.linecorp.armeria.common.grpc.GrpcJsonMarshaller;

import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * Converts gRPC messages to and from JSON, and refuses a request with an unknown field. If such
 * fields were ignored, a request with a misspelled {@code query} would match all traces.
 */
record StrictJsonMarshaller(GrpcJsonMarshaller json) implements GrpcJsonMarshaller {

    static GrpcJsonMarshaller of(ServiceDescriptor service) {
        return new StrictJsonMarshaller(
                GrpcJsonMarshaller.builder()
                        .jsonMarshallerCustomizer(messages -> messages.ignoringUnknownFields(false))
                        .build(service));
    }

    @Override
    public <T> void serializeMessage(
            MethodDescriptor.Marshaller<T> marshaller, T message, OutputStream out)
            throws IOException {
        json.serializeMessage(marshaller, message, out);
    }

    @Override
    public <T> T deserializeMessage(MethodDescriptor.Marshaller<T> marshaller, InputStream in) {
        try {
            return json.deserializeMessage(marshaller, in);
        } catch (IOException e) {
            throw Status.INVALID_ARGUMENT
                    .withDescription(
                            "invalid request: " + e.getMessage().lines().findFirst().orElse(""))
                    .asRuntimeException();
        }
    }
}
