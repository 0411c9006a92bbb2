package io.tempo.core.storage.bucket;

import io.tempo.core.storage.bucket.BucketClient.UploadGoneException;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Writes one object in parts, each of which is retried separately. Closing before {@link #complete}
 * discards the parts; those of a killed process stay until the bucket expires them.
 */
final class MultipartUpload implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(MultipartUpload.class);

    private final BucketClient client;
    private final String key;
    private final String mark = UUID.randomUUID().toString();
    private final Bucket.Upload upload;
    private final AtomicLong uploadedBytes = new AtomicLong();
    private boolean completed;

    MultipartUpload(BucketClient client, String key) throws IOException {
        this.client = client;
        this.key = key;
        this.upload =
                client.send(
                        "write",
                        key,
                        Bucket.WRITE_LIMIT,
                        (bucket, name) -> bucket.upload(name, mark));
    }

    /**
     * Writes a part; thread-safe.
     *
     * @param number from 1
     */
    void part(int number, RequestPayload content, boolean last) throws IOException {
        client.write("write", key, (_, _) -> upload.part(number, content, last));
        uploadedBytes.addAndGet(content.length());
    }

    /** Makes the object visible, and checks its size. Call it once all parts are uploaded. */
    void complete() throws IOException {
        try {
            client.write("write", key, (_, _) -> upload.complete());
        } catch (UploadGoneException e) {
            if (client.versionIfMarked(key, mark) == null) {
                throw new IOException(
                        "the upload of " + key + " was aborted by another client or expired", e);
            }
        }
        completed = true;
        client.checkSize(key, uploadedBytes.get());
    }

    @Override
    public void close() {
        if (completed) {
            return;
        }
        // Requests fail on an interrupted thread, and this one must be sent.
        boolean interrupted = Thread.interrupted();
        try {
            client.write("abort writing", key, Bucket.READ_LIMIT, (_, _) -> upload.abort());
        } catch (UploadGoneException e) {
            LOG.debug("the upload of {} had already ended", key);
        } catch (IOException e) {
            LOG.warn(
                    "aborting a multipart upload failed, so its parts stay in the bucket until a"
                            + " lifecycle rule deletes them: {}",
                    e.getMessage());
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
