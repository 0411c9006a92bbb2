package io.tempo.app.client;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.otlp.OtlpColumnAppender;
import io.tempo.core.search.Caveats;
import io.tempo.core.tempopb.PartialStatus;
import io.tempo.core.tempopb.TraceByIDResponse;

import java.io.IOException;
import java.util.Arrays;

/**
 * The response to a lookup of one trace or several. The spans are decoded straight into columns,
 * which take about as much memory as the response; objects would take five times as much.
 *
 * @param bytes the size of the response
 * @param isPartial whether the body says that spans are missing
 * @param message the body's message about missing spans or truncated attributes; may be ""
 * @param announced the warnings in the response's headers
 */
public record TraceLookupResponse(
        SpanColumns columns, int bytes, boolean isPartial, String message, Caveats announced) {

    /** Decodes a {@code tempopb.TraceByIDResponse}, which may come as one message for each page. */
    static TraceLookupResponse of(byte[] response, Caveats announced) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(response);
        // Concatenated messages are one message, so the pages only have to be moved together.
        int traceBytes = 0;
        boolean isPartial = false;
        String message = "";
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (WireFormat.getTagFieldNumber(tag)) {
                case TraceByIDResponse.TRACE_FIELD_NUMBER -> {
                    int length = in.readRawVarint32();
                    in.skipRawBytes(length);
                    System.arraycopy(
                            response,
                            in.getTotalBytesRead() - length,
                            response,
                            traceBytes,
                            length);
                    traceBytes += length;
                }
                case TraceByIDResponse.STATUS_FIELD_NUMBER ->
                        isPartial = in.readEnum() == PartialStatus.PARTIAL_VALUE;
                case TraceByIDResponse.MESSAGE_FIELD_NUMBER -> message = in.readString();
                default -> in.skipField(tag);
            }
        }
        return new TraceLookupResponse(
                OtlpColumnAppender.columnsOf(Arrays.copyOf(response, traceBytes)),
                response.length,
                isPartial,
                message,
                announced);
    }

    /** Returns all warnings of the response, from its headers and its body. */
    public Caveats caveats() {
        return TempoApiClient.withMessage(announced, message);
    }
}
