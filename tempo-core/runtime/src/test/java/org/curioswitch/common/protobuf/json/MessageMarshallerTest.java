package org.curioswitch.common.protobuf.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.Any;

import io.opentelemetry.proto.trace.v1.Status;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringWriter;

final class MessageMarshallerTest {

    private static final Status STATUS =
            Status.newBuilder()
                    .setMessage("zu spät")
                    .setCode(Status.StatusCode.STATUS_CODE_ERROR)
                    .build();
    private static final String JSON = "{\"message\":\"zu spät\",\"code\":\"STATUS_CODE_ERROR\"}";

    private final MessageMarshaller.Builder builder =
            MessageMarshaller.builder().omittingInsignificantWhitespace(true).register(STATUS);

    private static InputStream in(String json) {
        return new ByteArrayInputStream(json.getBytes(UTF_8));
    }

    @Test
    void aMessageIsWrittenAndReadInUtf8() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        builder.build().writeValue(STATUS, out);
        assertThat(out.toString(UTF_8)).isEqualTo(JSON);
        Status.Builder read = Status.newBuilder();
        builder.build().mergeValue(in(JSON), read);
        assertThat(read.build()).isEqualTo(STATUS);
    }

    @Test
    void anUnknownFieldIsNamedUnlessItMayBeIgnored() throws IOException {
        String misspelled = "{\"massage\": \"?\", \"message\": \"!\"}";
        assertThatThrownBy(() -> builder.build().mergeValue(in(misspelled), Status.newBuilder()))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("massage");
        Status.Builder read = Status.newBuilder();
        MessageMarshaller lenient = builder.ignoringUnknownFields(true).build();
        lenient.toBuilder().build().mergeValue(in(misspelled), read);
        assertThat(read.getMessage()).isEqualTo("!");
    }

    @Test
    void aTextThatEndsTooEarlyIsRefusedWithThePlace() {
        assertThatThrownBy(() ->
                        builder.build().mergeValue(in("{\"message\": 1"), Status.newBuilder()))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("ends early")
                .hasMessageContaining("line 1");
    }

    @Test
    void aRegisteredTypeMayBeInAnAnyWithinALargerDocument() throws IOException {
        StringWriter document = new StringWriter();
        try (JsonGenerator json = new JsonFactory().createGenerator(document)) {
            json.writeStartArray();
            builder.build().writeValue(Any.pack(STATUS), json);
            json.writeEndArray();
        }
        assertThat(document)
                .hasToString(
                        "[{\"@type\":\"type.googleapis.com/opentelemetry.proto.trace.v1.Status\","
                                + JSON.substring(1)
                                + "]");
    }
}
