package io.tempo.core.otlp;

import com.fasterxml.jackson.core.Base64Variant;
import com.fasterxml.jackson.core.Base64Variants;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.json.UTF8StreamJsonParser;

import io.tempo.core.columns.Utf8;
import io.tempo.core.json.JsonProblem;
import io.tempo.core.otlp.MessageType.Field;

import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.HexFormat;
import java.util.List;

/**
 * Reads OTLP/JSON export requests (OTLP specification, "JSON Protobuf Encoding": ids in
 * hexadecimal, otherwise protobuf's JSON mapping) and writes them as protobuf, in one pass.
 *
 * <p>Lenient in what clients are known to send: names in lowerCamelCase or snake_case, 64-bit
 * numbers as strings or numbers, numbers and booleans as text, enums as names or numbers, unknown
 * fields, nulls. Ids must have their exact length or be empty; base64 is taken as well, as
 * protobuf's own mapping writes them. Bytes that are no UTF-8 become U+FFFD.
 *
 * <p>Saved traces are read too: Grafana's downloads, and the answers of the trace APIs, which wrap
 * the request in {@code trace} or {@code result}. JSON with unknown content and no spans is
 * refused, since accepting it would lose data silently.
 */
public final class OtlpJson {

    /** Bounds the parser's memory. Values are skipped long before, at up to four levels each. */
    private static final int MAX_NESTING = 10_000;

    /** How deep {@code trace} and {@code result} may wrap a request. */
    private static final int MAX_WRAPPERS = 8;

    private static final JsonFactory FACTORY =
            JsonFactory.builder()
                    .configure(JsonFactory.Feature.INTERN_FIELD_NAMES, false)
                    .streamReadConstraints(
                            StreamReadConstraints.builder()
                                    .maxNestingDepth(MAX_NESTING)
                                    .maxStringLength(Integer.MAX_VALUE)
                                    .build())
                    .build();

    private static final Base64Variant BASE64 =
            Base64Variants.MIME_NO_LINEFEEDS.withPaddingAllowed();
    private static final Base64Variant BASE64_URL =
            Base64Variants.MODIFIED_FOR_URL.withPaddingAllowed();

    private static final BigInteger MAX_UINT64 =
            BigInteger.ONE.shiftLeft(64).subtract(BigInteger.ONE);
    private static final BigInteger MAX_UINT32 = BigInteger.valueOf(0xFFFFFFFFL);
    private static final int MAX_DIGITS = 20;

    private final JsonParser parser;
    private final ProtoWriter out;

    /** Whether a span or a log record was read. */
    private boolean hasItems;

    private int valueDepth;

    /** Whether it reads a value of a block, where anything unexpected is damage. */
    private boolean isStrict;
    /** The path of the first list or object that was skipped as unknown; null if none was. */
    private String skipped;

    private OtlpJson(JsonParser parser, ProtoWriter out) {
        this.parser = parser;
        this.out = out;
    }

    /**
     * The ExportTraceServiceRequest in protobuf of one in JSON. Not checked further: hand it to
     * {@link OtlpScanner}.
     *
     * @throws OtlpException if it is not JSON, or not such a request; with line, column and path
     */
    public static byte[] toProtobuf(byte[] json, int offset, int length) throws OtlpException {
        return toProtobuf(MessageType.REQUEST, json, offset, length);
    }

    /** Likewise for a request of spans or of logs, or a single value. Fields that are zero are written too. */
    static byte[] toProtobuf(MessageType request, byte[] json, int offset, int length)
            throws OtlpException {
        try (JsonParser parser = FACTORY.createParser(json, offset, length)) {
            try {
                return new OtlpJson(parser, new ProtoWriter(length / 2)).read(request);
            } catch (JsonProcessingException e) {
                // Only now, since a check before would cost something with every request.
                if (parser instanceof UTF8StreamJsonParser && !Utf8.isValid(json, offset, length)) {
                    byte[] repaired = Utf8.repair(json, offset, length);
                    return toProtobuf(request, repaired, 0, repaired.length);
                }
                JsonProblem problem = JsonProblem.of(e, parser);
                throw malformed(problem.line(), problem.column(), "", problem.what());
            }
        } catch (OtlpException e) {
            throw e;
        } catch (IOException e) {
            // the encoding itself is wrong; no JSON was seen
            throw new OtlpException("malformed OTLP/JSON: not UTF-8 text");
        }
    }

    /** As {@link #toProtobuf(byte[], int, int)}, of a whole array. */
    public static byte[] toProtobuf(byte[] json) throws OtlpException {
        return toProtobuf(json, 0, json.length);
    }

    /**
     * Converts the one ResourceSpans that begins at a parser's current token, for files that are
     * too large to be held whole.
     *
     * @return a request in protobuf; not checked further
     * @throws OtlpException if it is not a ResourceSpans
     * @throws IOException as the parser does
     */
    public static byte[] resourceSpans(JsonParser parser) throws IOException {
        ProtoWriter out = new ProtoWriter(0);
        new OtlpJson(parser, out).value(MessageType.REQUEST.field(1));
        return out.toByteArray();
    }

    /**
     * As {@link #resourceSpans}, where the parser has already read the opening brace and stands on
     * the name of a field.
     */
    public static byte[] restOfResourceSpans(JsonParser parser) throws IOException {
        ProtoWriter out = new ProtoWriter(0);
        Field field = MessageType.REQUEST.field(1);
        int mark = out.begin(field.number());
        new OtlpJson(parser, out).fields(field.message(), parser.currentToken());
        out.end(mark);
        return out.toByteArray();
    }

    private byte[] read(MessageType request) throws IOException {
        if (parser.nextToken() != JsonToken.START_OBJECT) {
            throw unexpected("an object");
        }
        isStrict = request == MessageType.ANY_VALUE;
        message(request);
        if (parser.nextToken() != null) {
            throw unexpected("the end of the request");
        }
        if (!hasItems && skipped != null && request == MessageType.LOGS) {
            throw new OtlpException(
                    "no OTLP log records found: "
                            + quoted(skipped)
                            + " is not a field of OTLP logs. Expected resourceLogs, scopeLogs,"
                            + " logRecords");
        }
        if (!hasItems && skipped != null) {
            throw new OtlpException(
                    "no OTLP spans found: "
                            + quoted(skipped)
                            + " is not a field of OTLP. Expected resourceSpans, scopeSpans, spans;"
                            + " files of Jaeger and Zipkin are loaded with tempo import");
        }
        return out.toByteArray();
    }

    private void unknown(MessageType type, String name) throws IOException {
        if (isStrict) {
            throw malformed(type.name + " has no field " + quoted(name));
        }
        if (type == MessageType.REQUEST
                && parser.currentToken() == JsonToken.START_OBJECT
                && parser.getParsingContext().getNestingDepth() <= MAX_WRAPPERS
                && (name.equals("trace") || name.equals("result"))) {
            message(type);
            return;
        }
        if (skipped == null && parser.currentToken().isStructStart()) {
            skipped = parser.getParsingContext().getParent().pathAsPointer().toString();
        }
        parser.skipChildren();
    }

    /** The fields of an object whose brace was read. */
    private void message(MessageType type) throws IOException {
        hasItems |= type == MessageType.SPAN || type == MessageType.LOG_RECORD;
        fields(type, parser.nextToken());
    }

    private void fields(MessageType type, JsonToken first) throws IOException {
        for (JsonToken next = first; next != JsonToken.END_OBJECT; next = parser.nextToken()) {
            String name = parser.currentName();
            Field field = type.field(name);
            JsonToken token = parser.nextToken();
            if (field == null) {
                unknown(type, name);
            } else if (token != JsonToken.VALUE_NULL) {
                if (field.repeated()) {
                    list(field);
                } else {
                    value(field);
                }
            }
        }
    }

    private void list(Field field) throws IOException {
        if (parser.currentToken() != JsonToken.START_ARRAY) {
            throw unexpected("a list");
        }
        while (parser.nextToken() != JsonToken.END_ARRAY) {
            if (parser.currentToken() != JsonToken.VALUE_NULL) {
                value(field);
            } else if (field.message() == MessageType.ANY_VALUE) {
                // An array attribute keeps its length: a value without content is OTLP's null.
                out.end(out.begin(field.number()));
            }
        }
    }

    private void value(Field field) throws IOException {
        int number = field.number();
        switch (field.kind()) {
            case MESSAGE -> {
                if (parser.currentToken() != JsonToken.START_OBJECT) {
                    throw unexpected(
                            field.message() == MessageType.ANY_VALUE
                                    ? "an object such as {\"stringValue\": \"…\"}"
                                    : "an object");
                }
                int mark = out.begin(number);
                int values = field.message() == MessageType.ANY_VALUE ? 1 : 0;
                valueDepth += values;
                if (isStrict && valueDepth > AnyValueJson.MAX_DEPTH) {
                    throw malformed("nested more than " + AnyValueJson.MAX_DEPTH + " deep");
                } else if (!isStrict && valueDepth > OtlpScanner.MAX_VALUE_DEPTH) {
                    parser.skipChildren(); // the scanner cuts the list that has this value
                } else {
                    message(field.message());
                }
                valueDepth -= values;
                out.end(mark);
            }
            case TEXT -> text(number);
            case TRACE_ID -> id(number, 16);
            case SPAN_ID -> id(number, 8);
            case BASE64 -> out.bytes(number, base64());
            case BOOL -> out.varint(number, bool() ? 1 : 0);
            case INT32 ->
                    out.varint(
                            number,
                            integer(
                                    BigInteger.valueOf(Integer.MIN_VALUE),
                                    BigInteger.valueOf(Integer.MAX_VALUE)));
            case UINT32 -> out.varint(number, integer(BigInteger.ZERO, MAX_UINT32));
            case INT64 ->
                    out.varint(
                            number,
                            integer(
                                    BigInteger.valueOf(Long.MIN_VALUE),
                                    BigInteger.valueOf(Long.MAX_VALUE)));
            case SPAN_KIND -> out.varint(number, enumeration(SpanFieldReader.KINDS));
            case STATUS_CODE -> out.varint(number, enumeration(SpanFieldReader.STATUS_CODES));
            case SEVERITY -> out.varint(number, enumeration(LogRecordFields.SEVERITY_NAMES));
            case DOUBLE -> out.fixed64(number, Double.doubleToRawLongBits(floatingPoint()));
            case FIXED64 -> out.fixed64(number, integer(BigInteger.ZERO, MAX_UINT64));
            case FIXED32 -> out.fixed32(number, (int) integer(BigInteger.ZERO, MAX_UINT32));
        }
    }

    private void text(int field) throws IOException {
        if (isStrict ? parser.currentToken() != JsonToken.VALUE_STRING : !parser.currentToken().isScalarValue()) {
            throw unexpected("a string");
        }
        out.text(field, parser.getTextCharacters(), parser.getTextOffset(), parser.getTextLength());
    }

    private String string() throws IOException {
        if (parser.currentToken() != JsonToken.VALUE_STRING) {
            throw unexpected("a string");
        }
        return parser.getText();
    }

    /** Writes an id, unless it is empty. */
    private void id(int field, int bytes) throws IOException {
        String text = string();
        if (text.isEmpty()) {
            return;
        }
        if (text.length() == (bytes + 2) / 3 * 4 && text.endsWith("=")) {
            out.bytes(field, base64());
            return;
        }
        if (text.length() != 2 * bytes) {
            throw malformed(
                    "expected " + 2 * bytes + " hex digits, got " + text.length() + " characters");
        }
        try {
            out.bytes(field, HexFormat.of().parseHex(text));
        } catch (IllegalArgumentException e) {
            throw malformed("expected " + 2 * bytes + " hex digits, got " + quoted(text));
        }
    }

    /**
     * Not with {@link java.util.Base64}: until 25.0.5 the JVM's own code for it writes past the end
     * of the result where the text is malformed (JDK-8392044), and this text is a stranger's.
     */
    private byte[] base64() throws IOException {
        String text = string();
        boolean url = text.indexOf('-') >= 0 || text.indexOf('_') >= 0;
        try {
            return (url ? BASE64_URL : BASE64).decode(text);
        } catch (IllegalArgumentException e) {
            throw malformed("expected base64, got " + quoted(text));
        }
    }

    private boolean bool() throws IOException {
        return switch (parser.currentToken()) {
            case VALUE_TRUE -> true;
            case VALUE_FALSE -> false;
            case VALUE_STRING ->
                    switch (isStrict ? "" : parser.getText()) {
                        case "true" -> true;
                        case "false" -> false;
                        default -> throw unexpected("true or false");
                    };
            default -> throw unexpected("true or false");
        };
    }

    private int enumeration(List<String> names) throws IOException {
        if (parser.currentToken() == JsonToken.VALUE_STRING) {
            int number = names.indexOf(parser.getText());
            if (number >= 0) {
                return number;
            }
            if (parser.getText().isEmpty() || Character.isLetter(parser.getText().charAt(0))) {
                throw malformed(
                        "expected one of "
                                + String.join(", ", names)
                                + ", got "
                                + quoted(parser.getText()));
            }
        }
        return (int)
                integer(
                        BigInteger.valueOf(Integer.MIN_VALUE),
                        BigInteger.valueOf(Integer.MAX_VALUE));
    }

    /** A whole number, as such or in a string, as the low 64 bits. */
    private long integer(BigInteger least, BigInteger most) throws IOException {
        if (parser.currentToken() == JsonToken.VALUE_NUMBER_INT
                && parser.getNumberType() != JsonParser.NumberType.BIG_INTEGER) {
            long value = parser.getLongValue();
            if (value >= 0
                    ? most.bitLength() >= 63 || value <= most.longValue()
                    : inRange(value, least)) {
                return value;
            }
        }
        String text = numberText();
        try {
            BigDecimal value = new BigDecimal(text);
            if (value.signum() == 0) {
                return 0;
            }
            if (value.precision() - (long) value.scale() <= MAX_DIGITS
                    && value.scale() <= text.length()) {
                BigInteger whole = value.toBigIntegerExact();
                if (whole.compareTo(least) >= 0 && whole.compareTo(most) <= 0) {
                    return whole.longValue();
                }
            }
        } catch (ArithmeticException | NumberFormatException e) {
            throw malformed("expected a whole number, got " + quoted(text));
        }
        throw malformed(
                "expected a number from " + least + " to " + most + ", got " + quoted(text));
    }

    private static boolean inRange(long negative, BigInteger least) {
        return least.signum() < 0 && negative >= least.longValue();
    }

    private double floatingPoint() throws IOException {
        String text = numberText();
        return switch (text) {
            case "NaN" -> Double.NaN;
            case "Infinity" -> Double.POSITIVE_INFINITY;
            case "-Infinity" -> Double.NEGATIVE_INFINITY;
            default -> {
                try {
                    // BigDecimal has no negative zero.
                    yield Math.copySign(new BigDecimal(text).doubleValue(), text.startsWith("-") ? -1 : 1);
                } catch (NumberFormatException e) {
                    throw malformed("expected a number, got " + quoted(text));
                }
            }
        };
    }

    private String numberText() throws IOException {
        return switch (parser.currentToken()) {
            case VALUE_STRING, VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> {
                String text = parser.getText();
                if (text.length() > 100) {
                    throw malformed("expected a number, got " + text.length() + " characters");
                }
                yield text;
            }
            default -> throw unexpected("a number");
        };
    }

    private OtlpException unexpected(String expected) {
        JsonToken token = parser.currentToken();
        String got =
                token == null
                        ? "nothing"
                        : switch (token) {
                            case START_OBJECT -> "an object";
                            case START_ARRAY -> "a list";
                            case VALUE_STRING -> "a string";
                            case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> "a number";
                            case VALUE_TRUE, VALUE_FALSE -> "a boolean";
                            case VALUE_NULL -> "null";
                            default -> token.name();
                        };
        return malformed("expected " + expected + ", got " + got);
    }

    private OtlpException malformed(String what) {
        JsonLocation where = parser.currentTokenLocation();
        String path = parser.getParsingContext().pathAsPointer().toString();
        return malformed(
                where.getLineNr(),
                Math.max(1, where.getColumnNr()),
                path.isEmpty() ? "" : " (" + path + ")",
                what);
    }

    private static OtlpException malformed(int line, int column, String path, String what) {
        return new OtlpException(
                "malformed OTLP/JSON at line " + line + ", column " + column + path + ": " + what);
    }

    private static String quoted(String text) {
        return '"' + (text.length() > 40 ? text.substring(0, 40) + "…" : text) + '"';
    }
}
