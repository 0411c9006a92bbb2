package io.tempo.distributor.format;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;

import io.tempo.core.server.RequestException;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Reads protobuf messages field by field: read, {@link #enter} or {@link #skip} each field that
 * {@link #next} finds. Generated classes are not used because they would hold all spans of a
 * request as objects. Not thread-safe.
 */
final class ProtobufFieldReader extends FieldReader {

    /** A message that is being read, and the limit to restore at its end. */
    private record Message(String name, int outerLimit) {}

    private interface Read<T> {
        T run() throws IOException;
    }

    private final CodedInputStream in;
    private final Deque<Message> open = new ArrayDeque<>();
    private int tag;

    /**
     * @param message the name of the outermost message, which is entered
     */
    ProtobufFieldReader(String format, String message, byte[] body, int length) {
        super(format);
        in = CodedInputStream.newInstance(body, 0, length);
        open.push(new Message(message, length));
    }

    @Override
    String place() {
        return "byte %d (%s, field %d)"
                .formatted(in.getTotalBytesRead(), open.element().name, field());
    }

    private <T> T read(Read<T> read) throws RequestException {
        try {
            return read.run();
        } catch (IOException e) {
            throw malformed("the value is cut off or is not valid protobuf");
        }
    }

    private <T> T read(int wireType, Read<T> read) throws RequestException {
        if (WireFormat.getTagWireType(tag) != wireType) {
            throw malformed(
                    "expected wire type " + wireType + ", got " + WireFormat.getTagWireType(tag));
        }
        return read(read);
    }

    /** Begins the message in the current field. */
    void enter(String name) throws RequestException {
        int outer = read(WireFormat.WIRETYPE_LENGTH_DELIMITED, () -> in.pushLimit(in.readInt32()));
        open.push(new Message(name, outer));
    }

    /** Moves to the next field; at the end of the message, leaves it and returns false. */
    boolean next() throws RequestException {
        if (!countField()) {
            throw tooManyFields();
        }
        tag = read(in::readTag);
        if (tag == 0 && open.size() > 1) {
            in.popLimit(open.pop().outerLimit);
        }
        return tag != 0;
    }

    /** The number of the current field. */
    int field() {
        return WireFormat.getTagFieldNumber(tag);
    }

    long varint() throws RequestException {
        return read(WireFormat.WIRETYPE_VARINT, in::readInt64);
    }

    long fixed64() throws RequestException {
        return read(WireFormat.WIRETYPE_FIXED64, in::readFixed64);
    }

    ByteString bytes() throws RequestException {
        return read(WireFormat.WIRETYPE_LENGTH_DELIMITED, in::readBytes);
    }

    /** A string; bytes that are not UTF-8 become U+FFFD. */
    String text() throws RequestException {
        return read(WireFormat.WIRETYPE_LENGTH_DELIMITED, in::readString);
    }

    void skip() throws RequestException {
        if (!read(() -> in.skipField(tag))) {
            throw malformed("an end-group tag has no start");
        }
    }
}
