package io.tempo.distributor.format;

import com.google.protobuf.ByteString;

import io.tempo.core.server.RequestException;

import org.apache.thrift.TConfiguration;
import org.apache.thrift.TException;
import org.apache.thrift.protocol.TBinaryProtocol;
import org.apache.thrift.protocol.TCompactProtocol;
import org.apache.thrift.protocol.TField;
import org.apache.thrift.protocol.TList;
import org.apache.thrift.protocol.TProtocol;
import org.apache.thrift.protocol.TProtocolUtil;
import org.apache.thrift.protocol.TType;
import org.apache.thrift.transport.TMemoryInputTransport;
import org.apache.thrift.transport.TTransportException;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Reads Thrift structs field by field with Apache Thrift's protocols: {@link #enter} a struct, then
 * read or {@link #skip} each field that {@link #next} finds. Generated classes are not used because
 * they allocate lists of the declared size. Not thread-safe.
 */
final class ThriftFieldReader extends FieldReader {

    private static final int MAX_SKIPPED_DEPTH = 32;

    /** A struct that is being read. */
    private static final class Struct {
        final String name;
        long missing;
        short field;

        Struct(String name) {
            this.name = name;
        }
    }

    private interface Read<T> {
        T run() throws TException;
    }

    private final TMemoryInputTransport transport;
    private final TProtocol protocol;
    private final Deque<Struct> open = new ArrayDeque<>();
    private byte type;

    /**
     * @param compact whether the protocol is compact or binary
     */
    ThriftFieldReader(String format, byte[] body, int length, boolean compact) {
        super(format);
        TConfiguration limits = TConfiguration.custom().setMaxMessageSize(length).build();
        try {
            transport = new TMemoryInputTransport(limits, body, 0, length);
        } catch (TTransportException e) {
            throw new IllegalStateException("a message exceeds its own length", e);
        }
        protocol =
                compact
                        ? new TCompactProtocol(transport, length, length)
                        : new TBinaryProtocol(transport, length, length);
    }

    @Override
    String place() {
        Struct struct = open.peek();
        return "byte "
                + transport.getBufferPosition()
                + (struct == null ? "" : " (" + struct.name + ", field " + struct.field + ")");
    }

    private <T> T read(Read<T> read) throws RequestException {
        try {
            return read.run();
        } catch (TTransportException e) {
            throw malformed("the message ends before the value does");
        } catch (TException | IndexOutOfBoundsException e) {
            throw malformed(e.getMessage());
        }
    }

    private <T> T read(byte expected, Read<T> read) throws RequestException {
        expect(expected, type);
        return read(read);
    }

    private void expect(byte expected, byte found) throws RequestException {
        if (found != expected) {
            throw malformed("expected Thrift type " + expected + ", got " + found);
        }
    }

    /** Reads the header of a call; returns the name of its method. */
    String call() throws RequestException {
        return read(protocol::readMessageBegin).name;
    }

    /**
     * Begins a struct that is the whole message or an element of a list.
     *
     * @param required the ids, below 64, of the fields that it must have
     */
    void enter(String name, int... required) throws RequestException {
        Struct struct = new Struct(name);
        for (int field : required) {
            struct.missing |= 1L << field;
        }
        open.push(struct);
        read(protocol::readStructBegin);
    }

    /** Checks that the current field is a struct; {@link #enter} it next. */
    ThriftFieldReader struct() throws RequestException {
        expect(TType.STRUCT, type);
        return this;
    }

    /** Moves to the next field; at the end of the struct, leaves it and returns false. */
    boolean next() throws RequestException {
        if (!countField()) {
            throw tooManyFields();
        }
        TField field = read(protocol::readFieldBegin);
        Struct struct = open.element();
        if (field.type != TType.STOP) {
            type = field.type;
            struct.field = field.id;
            struct.missing &= field.id >= 0 && field.id < Long.SIZE ? ~(1L << field.id) : -1L;
            return true;
        }
        if (struct.missing != 0) {
            struct.field = (short) Long.numberOfTrailingZeros(struct.missing);
            throw malformed("this required field is missing");
        }
        open.pop();
        return read(() -> {
            protocol.readStructEnd();
            return false;
        });
    }

    /** The id of the current field. */
    int field() {
        return open.element().field;
    }

    /** Begins a list of structs, the current field or the whole message; returns its size. */
    int list() throws RequestException {
        TList list =
                open.isEmpty()
                        ? read(protocol::readListBegin)
                        : read(TType.LIST, protocol::readListBegin);
        if (list.size > 0) {
            expect(TType.STRUCT, list.elemType);
        }
        return list.size;
    }

    boolean bool() throws RequestException {
        return read(TType.BOOL, protocol::readBool);
    }

    short i16() throws RequestException {
        return read(TType.I16, protocol::readI16);
    }

    int i32() throws RequestException {
        return read(TType.I32, protocol::readI32);
    }

    long i64() throws RequestException {
        return read(TType.I64, protocol::readI64);
    }

    double float64() throws RequestException {
        return read(TType.DOUBLE, protocol::readDouble);
    }

    ByteString bytes() throws RequestException {
        return ByteString.copyFrom(read(TType.STRING, protocol::readBinary));
    }

    /** A string; bytes that are not UTF-8 become U+FFFD. */
    String text() throws RequestException {
        return bytes().toStringUtf8();
    }

    void skip() throws RequestException {
        read(() -> {
            TProtocolUtil.skip(protocol, type, MAX_SKIPPED_DEPTH);
            return null;
        });
    }

    /** Checks that nothing follows the message: it would be lost. */
    void end() throws RequestException {
        if (transport.getBytesRemainingInBuffer() > 0) {
            throw malformed(transport.getBytesRemainingInBuffer() + " bytes follow the message");
        }
    }
}
