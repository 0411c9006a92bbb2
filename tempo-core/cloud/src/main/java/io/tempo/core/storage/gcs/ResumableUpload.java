package io.tempo.core.storage.gcs;

import static io.tempo.core.storage.gcs.GcsFailures.send;

import com.google.api.client.http.GenericUrl;
import com.google.api.client.http.HttpRequest;
import com.google.api.client.http.HttpResponse;
import com.google.api.client.http.HttpResponseException;
import com.google.api.client.http.json.JsonHttpContent;
import com.google.api.services.storage.Storage;
import com.google.api.services.storage.model.StorageObject;

import io.tempo.core.storage.bucket.Bucket;
import io.tempo.core.storage.bucket.BucketException;
import io.tempo.core.storage.bucket.BucketException.Kind;
import io.tempo.core.storage.bucket.RequestPayload;

import java.io.IOException;
import java.util.Set;

/**
 * One session of a resumable upload (Cloud Storage documentation, "Perform resumable uploads").
 * Google's {@code MediaHttpUploader} pulls a stream and retries by itself; here chunks are pushed,
 * in order. A failed chunk is sent again whole, since the server ignores bytes that it already has.
 * The last chunk makes the object visible. Not thread-safe.
 */
final class ResumableUpload implements Bucket.Upload {

    private static final int INCOMPLETE = 308;

    /** The HTTP statuses of a session that is not found, expired or cancelled. */
    private static final Set<Integer> GONE = Set.of(404, 410, 499);

    private final Storage client;

    /** Allows writing without credentials, so it appears in no message. */
    private final GenericUrl session;

    private long offset;

    private ResumableUpload(Storage client, GenericUrl session) {
        this.client = client;
        this.session = session;
    }

    static ResumableUpload begin(Storage client, String bucket, StorageObject properties)
            throws IOException {
        GenericUrl url = new GenericUrl(client.getRootUrl());
        url.appendRawPath("upload/" + client.getServicePath() + "b/" + bucket + "/o");
        url.set("uploadType", "resumable");
        HttpResponse response =
                client.getRequestFactory()
                        .buildPostRequest(
                                url, new JsonHttpContent(client.getJsonFactory(), properties))
                        .execute();
        response.ignore();
        String location = response.getHeaders().getLocation();
        if (location == null) {
            throw new IOException("the response that starts the upload has no Location header");
        }
        return new ResumableUpload(client, new GenericUrl(location));
    }

    @Override
    public void part(int number, RequestPayload content, boolean last) throws BucketException {
        long end = offset + content.length();
        String range = "bytes " + offset + '-' + (end - 1) + '/' + (last ? end : "*");
        HttpResponse response =
                send(() -> {
                    HttpRequest request =
                            client.getRequestFactory()
                                    .buildPutRequest(session, new PayloadContent(content));
                    request.getHeaders().setContentRange(range);
                    return execute(request);
                });
        String stored = response.getHeaders().getRange();
        boolean whole =
                last
                        ? response.isSuccessStatusCode()
                        : response.getStatusCode() == INCOMPLETE
                                && ("bytes=0-" + (end - 1)).equals(stored);
        if (!whole) {
            throw new BucketException(
                    Kind.TRANSIENT,
                    "the upload is incomplete: sent " + range + ", but the server has " + stored,
                    null);
        }
        offset = end;
    }

    @Override
    public void complete() {
        // The last chunk has done that.
    }

    @Override
    public void abort() throws BucketException {
        send(() -> execute(client.getRequestFactory().buildDeleteRequest(session)));
    }

    private static HttpResponse execute(HttpRequest request) throws IOException {
        HttpResponse response = request.setThrowExceptionOnExecuteError(false).execute();
        int status = response.getStatusCode();
        try {
            if (GONE.contains(status)) {
                throw new BucketException(
                        Kind.UPLOAD_GONE,
                        "status " + status + ", the upload was cancelled or has expired",
                        null);
            }
            if (!response.isSuccessStatusCode() && status != INCOMPLETE) {
                // Without the request's URL, which the usual constructor adds to the message.
                throw new HttpResponseException.Builder(
                                status, response.getStatusMessage(), response.getHeaders())
                        .setContent(response.parseAsString())
                        .build();
            }
            return response;
        } finally {
            response.ignore();
        }
    }
}
