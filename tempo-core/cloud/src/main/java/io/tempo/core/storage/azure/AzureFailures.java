package io.tempo.core.storage.azure;

import com.azure.core.exception.HttpResponseException;
import com.azure.core.exception.UnexpectedLengthException;
import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.HttpPipelineCallContext;
import com.azure.core.http.HttpPipelineNextPolicy;
import com.azure.core.http.HttpPipelineNextSyncPolicy;
import com.azure.core.http.HttpPipelinePosition;
import com.azure.core.http.HttpResponse;
import com.azure.core.http.policy.HttpPipelinePolicy;

import io.tempo.core.files.FileFailure;
import io.tempo.core.storage.bucket.BucketException;
import io.tempo.core.storage.bucket.BucketException.Kind;

import reactor.core.publisher.Mono;

import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.FileSystemException;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import javax.xml.stream.XMLStreamException;

/** Classifies the failures of the Azure SDK, which are unchecked and often wrapped. */
final class AzureFailures {

    private static final HttpHeaderName ERROR_CODE = HttpHeaderName.fromString("x-ms-error-code");
    private static final Pattern MESSAGE = Pattern.compile("<Message>([^<\\r\\n]*)");

    private AzureFailures() {}

    /**
     * Fails a request whose error is not in XML, as Azure's front end and proxies send some. The
     * SDK would try to decode it, and throw an exception without the status.
     */
    static final class ForeignErrors implements HttpPipelinePolicy {

        @Override
        public Mono<HttpResponse> process(
                HttpPipelineCallContext context, HttpPipelineNextPolicy next) {
            return next.process().map(ForeignErrors::check);
        }

        @Override
        public HttpResponse processSync(
                HttpPipelineCallContext context, HttpPipelineNextSyncPolicy next) {
            return check(next.processSync());
        }

        /** Outside the policy that answers a 401 with a new token. */
        @Override
        public HttpPipelinePosition getPipelinePosition() {
            return HttpPipelinePosition.PER_CALL;
        }

        private static HttpResponse check(HttpResponse response) {
            String type = response.getHeaderValue(HttpHeaderName.CONTENT_TYPE);
            if (response.getStatusCode() >= 300 && type != null && !type.contains("/xml")) {
                response.close();
                throw new HttpResponseException(
                        "an error response with Content-Type " + type, response);
            }
            return response;
        }
    }

    static <T> T send(Supplier<T> request) throws BucketException {
        try {
            return request.get();
        } catch (RuntimeException e) {
            throw of(e);
        }
    }

    private static BucketException of(RuntimeException e) {
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            } else if (cause instanceof HttpResponseException refused
                    && refused.getResponse() != null
                    && refused.getResponse().getStatusCode() >= 300) {
                return refused(refused);
            }
        }
        String reason = firstLine(e);
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof FileSystemException tokenFile) {
                return new BucketException(Kind.OTHER, FileFailure.describe(tokenFile), e);
            }
            if (cause instanceof IOException
                    || cause instanceof TimeoutException
                    || cause instanceof XMLStreamException
                    || cause instanceof UnexpectedLengthException) {
                return new BucketException(Kind.TRANSIENT, firstLine(cause), e);
            }
            if (!reason.contains(firstLine(cause))) {
                reason += ": " + firstLine(cause);
            }
        }
        return new BucketException(Kind.OTHER, reason, e);
    }

    private static String firstLine(Throwable e) {
        String fallback = e instanceof ConnectException ? "cannot connect" : e.toString();
        return Objects.toString(e.getMessage(), fallback).lines().findFirst().orElse(fallback);
    }

    /** Codes are those of "Blob Storage error codes" in the REST API reference. */
    private static BucketException refused(HttpResponseException e) {
        HttpResponse response = e.getResponse();
        String code = Objects.toString(response.getHeaderValue(ERROR_CODE), "");
        Kind kind = Kind.of(response.getStatusCode());
        kind =
                switch (code) {
                    case "BlobNotFound" -> Kind.MISSING;
                    case "BlobAlreadyExists" -> Kind.CONDITION_FAILED;
                    case "BlobArchived", "BlobUsesCustomerSpecifiedEncryption" -> Kind.FORBIDDEN;
                    // Another upload to the blob has committed, which discards all other blocks.
                    case "InvalidBlockList" -> Kind.UPLOAD_GONE;
                    // A missing container or account is not a missing object.
                    default -> kind == Kind.MISSING ? Kind.OTHER : kind;
                };
        StringBuilder reason = new StringBuilder("status " + response.getStatusCode());
        if (!code.isEmpty()) {
            reason.append(' ').append(code);
        }
        Matcher message = MESSAGE.matcher(String.valueOf(e.getMessage()));
        if (message.find()) {
            reason.append(", ").append(message.group(1));
        }
        String request = response.getHeaderValue(HttpHeaderName.X_MS_REQUEST_ID);
        if (request != null) {
            reason.append(", request ").append(request);
        }
        return new BucketException(kind, reason.toString(), e);
    }
}
