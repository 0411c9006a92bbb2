package io.tempo.core.otlp;

/**
 * Converts OTLP's {@code AnyValue} between protobuf and JSON. Blocks use that JSON, protobuf's
 * mapping without white space, for values that no typed column can hold.
 *
 * <p>The JSON of a value that was never set is <code>{}</code>. Text that is not UTF-8 is repaired,
 * values nested more than {@value #MAX_DEPTH} deep are cut off.
 */
public final class AnyValueJson {

    static final int MAX_DEPTH = 64;

    private AnyValueJson() {}

    /** The JSON of a well-formed, encoded value, in UTF-8. */
    public static byte[] toJson(byte[] encoded) {
        return OtlpJsonWriter.toJson(MessageType.ANY_VALUE, encoded);
    }

    /**
     * The encoded value of a JSON text.
     *
     * @throws IllegalArgumentException if it is not the JSON of a value
     */
    public static byte[] fromJson(byte[] json) {
        try {
            return OtlpJson.toProtobuf(MessageType.ANY_VALUE, json, 0, json.length);
        } catch (OtlpException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }
}
