package io.tempo.distributor.format;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.github.luben.zstd.ZstdIOException;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;

import io.grpc.Status;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.ProtoWriter;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.otlp.SpanRejection;
import io.tempo.core.server.BodyDecoder;
import io.tempo.core.server.RequestException;

import java.io.BufferedInputStream;
import java.io.CharConversionException;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

/**
 * Reads a file of saved traces as a stream, and recognises its format by its content:
 *
 * <ul>
 *   <li>OTLP as JSON, also as Grafana saves it and as the trace APIs of Tempo and Jaeger answer;
 *   <li>the JSON of Jaeger's UI;
 *   <li>single spans of Zipkin, Jaeger or OTLP, and single ResourceSpans, also within a log;
 *   <li>OTLP as protobuf: one message, or several with the 4-byte lengths of the OpenTelemetry
 *       Collector's file exporter.
 * </ul>
 *
 * <p>JSON values may follow each other, one per line for example, or be in lists. Any of it may be
 * compressed with gzip or zstd.
 */
public final class TraceFileReader {

    /** Receives the spans of a file in batches. */
    @FunctionalInterface
    public interface Output {

        /** Receives the next batch, which has at least one span, valid or not. */
        void accept(SpanBatch spans) throws IOException, RequestException;
    }

    private static final int SNIFFED_BYTES = 512;
    private static final int RESOURCE_SPANS_TAG = 0x0A;

    private static final byte[] GZIP_MAGIC = {0x1F, (byte) 0x8B};
    private static final byte[] ZSTD_MAGIC = {0x28, (byte) 0xB5, 0x2F, (byte) 0xFD};

    private final OtlpAssembler.Memory memory;
    private final long maxBytes;
    private final Output output;
    private final List<String> warnings = new ArrayList<>();
    private long pieces;

    /** Whether the input has been read to its end. */
    private boolean exhausted;

    private TraceFileReader(long maxBytes, OtlpAssembler.Memory memory, Output output) {
        this.maxBytes = maxBytes;
        this.memory = memory;
        this.output = output;
    }

    /**
     * Reads a file to its end.
     *
     * @param maxBytes the size limit of the file, after decompression
     * @param memory is charged for all conversions, and never released
     * @return warnings about parts that were skipped, such as an unfinished last line
     * @throws RequestException INVALID_ARGUMENT, with the place and the reason, if the file is
     *     malformed or has no spans. Pieces before that place have been passed on.
     * @throws IOException if the input or the output fails
     */
    public static List<String> read(
            InputStream file, long maxBytes, OtlpAssembler.Memory memory, Output output)
            throws IOException, RequestException {
        TraceFileReader reader = new TraceFileReader(maxBytes, memory, output);
        try {
            reader.read(file);
        } catch (OtlpException e) {
            throw new RequestException(Status.Code.INVALID_ARGUMENT, e.getMessage());
        } catch (CharConversionException e) {
            throw JsonFieldReader.notText("JSON");
        } catch (ZipException | ZstdIOException | EOFException | InvalidProtocolBufferException e) {
            throw new RequestException(
                    Status.Code.INVALID_ARGUMENT, "the file is damaged or cut off");
        }
        if (reader.pieces == 0) {
            throw new RequestException(
                    Status.Code.INVALID_ARGUMENT,
                    "no spans found; expected OTLP as JSON or protobuf, or the JSON that Grafana,"
                            + " Jaeger or Zipkin saves");
        }
        return reader.warnings;
    }

    private void read(InputStream file) throws IOException, RequestException {
        InputStream in = buffered(file);
        byte[] start = peek(in);
        if (has(start, 0, GZIP_MAGIC)) {
            decompress(new GZIPInputStream(in));
        } else if (has(start, 0, ZSTD_MAGIC)) {
            decompress(BodyDecoder.zstd(in));
        } else if (has(start, Integer.BYTES, ZSTD_MAGIC)) {
            ZstdFrameStream frames = new ZstdFrameStream(in);
            decompress(BodyDecoder.zstd(frames));
            if (frames.isCutOff()) {
                unfinished(new OtlpException("the file is damaged or cut off"));
            }
        } else {
            content(in);
        }
    }

    private static boolean has(byte[] start, int at, byte[] magic) {
        int end = at + magic.length;
        return start.length >= end && Arrays.equals(start, at, end, magic, 0, magic.length);
    }

    private void decompress(InputStream decompressed) throws IOException, RequestException {
        try (decompressed) {
            content(buffered(decompressed));
        }
    }

    private void content(InputStream in) throws IOException, RequestException {
        byte[] start = peek(in);
        exhausted = false;
        if (isProtobuf(start)) {
            protobuf(in);
        } else if (LogLineJsonExtractor.isLog(start)) {
            LogLineJsonExtractor log = new LogLineJsonExtractor(in);
            json(new JsonFieldReader("JSON", log));
            if (log.skippedLines() > 0) {
                warnings.add("read as a log; lines without spans: " + log.skippedLines());
            }
        } else {
            json(new JsonFieldReader("JSON", in));
        }
    }

    private InputStream buffered(InputStream in) {
        return new BufferedInputStream(in) {
            private long total;

            @Override
            public synchronized int read(byte[] target, int offset, int length) throws IOException {
                int n = super.read(target, offset, length);
                exhausted = n < 0;
                total += n;
                if (total > maxBytes) {
                    throw new OtlpException("the file has more than " + maxBytes + " bytes");
                }
                return n;
            }
        };
    }

    private static byte[] peek(InputStream in) throws IOException {
        in.mark(SNIFFED_BYTES);
        byte[] start = in.readNBytes(SNIFFED_BYTES);
        in.reset();
        return start;
    }

    /** The first tag is a line feed; the tag of field 2, which JSON cannot have, follows soon. */
    private static boolean isProtobuf(byte[] start) {
        boolean tagged =
                start.length > Integer.BYTES
                        && (start[0] == RESOURCE_SPANS_TAG
                                || start[Integer.BYTES] == RESOURCE_SPANS_TAG);
        for (int i = 0; tagged && i < start.length; i++) {
            if (start[i] == 0x12) {
                return true;
            }
        }
        return false;
    }

    private void protobuf(InputStream in) throws IOException, RequestException {
        for (int first = in.read(); first >= 0; first = in.read()) {
            if (first < RESOURCE_SPANS_TAG) {
                in.readNBytes(Integer.BYTES - 1); // the rest of a length prefix
                continue;
            }
            int length =
                    first == RESOURCE_SPANS_TAG
                            ? CodedInputStream.readRawVarint32(in.read(), in)
                            : -1;
            if (length < 0) {
                throw new OtlpException(
                        "malformed OTLP data: expected resource_spans after "
                                + pieces
                                + " of them");
            }
            // readNBytes grows with what it reads, so a false length cannot cause a large
            // allocation.
            byte[] resourceSpans = in.readNBytes(length);
            if (resourceSpans.length < length) {
                unfinished(new OtlpException("malformed OTLP data: the file ends in a message"));
                return;
            }
            ProtoWriter request = new ProtoWriter(0);
            request.bytes(1, resourceSpans);
            emit(request.toByteArray(), Optional.empty());
        }
    }

    private void json(JsonFieldReader in) throws IOException, RequestException {
        JsonSpanFinder records = new JsonSpanFinder(in, memory, this::emit);
        int values = 0;
        int withoutSpans = 0;
        try {
            for (; in.next() != null; values++) {
                if (!in.parser().currentToken().isStructStart()) {
                    throw in.malformed("expected an object or a list");
                }
                long before = pieces + records.singleSpanCount();
                records.read();
                withoutSpans += pieces + records.singleSpanCount() == before ? 1 : 0;
            }
        } catch (JsonProcessingException e) {
            records.flush();
            if (!exhausted || values == 0) {
                throw in.malformed(e);
            }
            unfinished(new OtlpException(in.malformed(e).getMessage()));
        }
        records.flush();
        if (withoutSpans > 0) {
            warnings.add(withoutSpans + " of " + values + " records have no spans");
        }
    }

    /**
     * Handles a file that is still being written, which is worth reading if it has a complete
     * record.
     */
    private void unfinished(OtlpException otherwise) throws OtlpException {
        if (pieces == 0) {
            throw otherwise;
        }
        warnings.add("the last record is incomplete, and its spans may be missing");
    }

    private void emit(byte[] request, Optional<SpanRejection> discarded)
            throws IOException, RequestException {
        if (request.length == 0 && discarded.isEmpty()) {
            return;
        }
        SpanBatch batch = OtlpScanner.scan(request);
        discarded.ifPresent(batch::addRejection);
        if (batch.spanCount() + batch.rejectedSpans() > 0) {
            pieces++;
            output.accept(batch);
        }
    }
}
