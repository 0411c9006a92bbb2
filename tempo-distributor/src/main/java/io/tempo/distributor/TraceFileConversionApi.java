package io.tempo.distributor;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.stream.StreamMessage;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.grpc.Status;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.otlp.OtlpJsonWriter;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.server.PlainTextResponses;
import io.tempo.core.server.RequestBody;
import io.tempo.core.server.RequestException;
import io.tempo.core.server.RoutePermission;
import io.tempo.distributor.format.TraceFileReader;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;

/**
 * {@code POST /api/convert}: answers a file of saved traces with its spans as OTLP/JSON, a request
 * per line, and a line {@code {"warning": …}} for each part that was skipped. Nothing is stored.
 * The web UI opens files this way, so it reads what {@code tempo import} reads.
 */
public final class TraceFileConversionApi implements HttpService {

    private static final Logger log = LoggerFactory.getLogger(TraceFileConversionApi.class);

    private static final int MAX_FILE_BYTES = 256 << 20;

    /**
     * The budget that each byte of a file takes, since its text may also be held in untracked
     * strings and buffers.
     */
    private static final int BUDGET_PER_BYTE = 2;

    private static final MediaType JSON_LINES = MediaType.create("application", "x-ndjson");

    private final MemoryAccount budget;

    private TraceFileConversionApi(MemoryAccount budget) {
        this.budget = budget;
    }

    /**
     * Adds the route.
     *
     * @param memory the memory for all files and responses in progress
     */
    public static void register(ServerBuilder server, String apiPrefix, MemoryAccount memory) {
        server.route()
                .post(apiPrefix + "/api/convert")
                .maxRequestLength(0)
                .build(RoutePermission.READ.apply(new TraceFileConversionApi(memory)));
    }

    @Override
    public HttpResponse serve(ServiceRequestContext ctx, HttpRequest request) {
        return HttpResponse.of(
                RequestBody.collect(ctx, request, budget, MAX_FILE_BYTES)
                        .thenApplyAsync(file -> convert(ctx, file), Thread::startVirtualThread)
                        .exceptionally(TraceFileConversionApi::refuse));
    }

    private HttpResponse convert(ServiceRequestContext ctx, RequestBody file) {
        try {
            List<HttpData> lines = new ArrayList<>();
            List<String> warnings = new ArrayList<>();
            warnings.addAll(
                    TraceFileReader.read(
                            new ByteArrayInputStream(file.bytes(), 0, file.length()),
                            budget.limit() / BUDGET_PER_BYTE,
                            file::acquire,
                            spans -> add(spans, file, lines, warnings)));
            for (String warning : warnings) {
                lines.add(
                        HttpData.ofUtf8(
                                JsonNodeFactory.instance.objectNode().put("warning", warning)
                                        + "\n"));
            }
            return HttpResponse.of(
                    ResponseHeaders.builder(HttpStatus.OK).contentType(JSON_LINES).build(),
                    StreamMessage.of(lines.toArray(HttpData[]::new)));
        } catch (IOException e) {
            throw new CompletionException(
                    new RequestException(Status.Code.INVALID_ARGUMENT, e.getMessage()));
        } catch (RequestException e) {
            throw new CompletionException(e);
        } finally {
            // The answer counts against the budget until the client has it.
            var _ = ctx.log().whenComplete().thenRun(file::close);
        }
    }

    private static void add(
            SpanBatch spans, RequestBody file, List<HttpData> lines, List<String> warnings)
            throws RequestException {
        if (spans.rejectedSpans() > 0 && warnings.isEmpty()) {
            warnings.add("invalid spans are left out: " + spans.rejections().getFirst().example());
        }
        byte[] json = OtlpJsonWriter.toJson(spans.encode(0, spans.spanCount()));
        file.acquire(json.length);
        lines.add(HttpData.wrap(json));
        lines.add(HttpData.of(StandardCharsets.UTF_8, "\n"));
    }

    private static HttpResponse refuse(Throwable failure) {
        RequestException refusal = RequestException.of(failure, log);
        return PlainTextResponses.line(
                HttpStatus.valueOf(refusal.httpStatus()), refusal.getMessage());
    }
}
