package io.tempo.core.storage.gcs;

import com.google.api.client.googleapis.json.GoogleJsonResponseException;
import com.google.api.client.http.HttpResponseException;
import com.google.auth.Retryable;
import com.google.common.base.Throwables;

import io.tempo.core.storage.bucket.BucketException;
import io.tempo.core.storage.bucket.BucketException.Kind;

import java.io.IOException;

/** Classifies the failures of Google's client. */
final class GcsFailures {

    private static final int LONGEST_REASON = 500;

    /** A request of the client. */
    @FunctionalInterface
    interface Call<T> {
        T execute() throws IOException;
    }

    private GcsFailures() {}

    static <T> T send(Call<T> call) throws BucketException {
        try {
            return call.execute();
        } catch (BucketException e) {
            throw e;
        } catch (HttpResponseException e) {
            throw refused(e);
        } catch (IOException e) {
            // Only failures of credentials say whether they are worth a retry.
            boolean lasting = e instanceof Retryable credentials && !credentials.isRetryable();
            String reason =
                    e.getMessage() == null ? Throwables.getRootCause(e).toString() : e.getMessage();
            throw new BucketException(lasting ? Kind.OTHER : Kind.TRANSIENT, oneLine(reason), e);
        } catch (IllegalArgumentException e) {
            // The client's parser throws this for an empty body and for JSON of another shape.
            throw new BucketException(
                    Kind.TRANSIENT, "malformed response: " + oneLine(e.getMessage()), e);
        }
    }

    private static BucketException refused(HttpResponseException e) {
        String message =
                e instanceof GoogleJsonResponseException json && json.getDetails() != null
                        ? json.getDetails().getMessage()
                        : e.getContent();
        String reason = oneLine(message == null ? e.getStatusMessage() : message);
        Kind kind = e.getStatusCode() == 429 ? Kind.THROTTLED : Kind.of(e.getStatusCode());
        if (kind == Kind.MISSING && reason.contains("bucket does not exist")) {
            kind = Kind.OTHER;
        }
        return new BucketException(kind, "status " + e.getStatusCode() + ", " + reason, e);
    }

    private static String oneLine(String text) {
        String line = String.valueOf(text).strip().replaceAll("\\s+", " ");
        return line.length() > LONGEST_REASON ? line.substring(0, LONGEST_REASON) + "…" : line;
    }
}
