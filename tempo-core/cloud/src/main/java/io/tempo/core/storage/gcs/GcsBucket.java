package io.tempo.core.storage.gcs;

import static io.tempo.core.storage.gcs.GcsFailures.send;

import com.google.api.client.http.HttpResponse;
import com.google.api.client.http.apache.v2.ApacheHttpTransport;
import com.google.api.services.storage.Storage;
import com.google.api.services.storage.model.Objects;
import com.google.api.services.storage.model.StorageObject;

import io.tempo.core.config.GcsConfig;
import io.tempo.core.proxy.HttpProxies;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.VersionedObject;
import io.tempo.core.storage.bucket.Bucket;
import io.tempo.core.storage.bucket.BucketException;
import io.tempo.core.storage.bucket.BucketException.Kind;
import io.tempo.core.storage.bucket.RequestPayload;
import io.tempo.core.storage.bucket.ResponseBodyReader;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Implements {@link Bucket} for Google Cloud Storage. The version of an object is its generation.
 */
final class GcsBucket implements Bucket {

    private static final Logger LOG = LoggerFactory.getLogger(GcsBucket.class);

    private static final String UPLOAD_MARK = "tempo-upload";

    /** The generation that a conditional write names if the object must not exist. */
    private static final long ABSENT = 0;

    private final Storage client;
    private final String endpoint;
    private final GcsConfig config;
    private final String bucket;
    private final RewritePacer pacer;

    /**
     * @param client shut down with this
     */
    GcsBucket(Storage client, GcsConfig config, HttpProxies proxies, RewritePacer pacer) {
        this.endpoint = client.getRootUrl() + proxies.route(URI.create(client.getRootUrl()));
        this.client = client;
        this.config = config;
        this.bucket = config.bucketName();
        this.pacer = pacer;
    }

    @Override
    public String url() {
        return "gs://" + bucket + '/';
    }

    @Override
    public String endpoint() {
        return endpoint;
    }

    @Override
    public VersionedObject get(String name) throws BucketException {
        return send(() -> download(name, null));
    }

    @Override
    public byte[] get(String name, long offset, int length) throws BucketException {
        return send(() -> download(name, "bytes=" + offset + '-' + (offset + length - 1)))
                .content();
    }

    private VersionedObject download(String name, String range) throws IOException {
        Storage.Objects.Get request = client.objects().get(bucket, name);
        // A compressed response would have neither the object's length nor its ranges.
        request.getRequestHeaders().setRange(range).setAcceptEncoding("identity");
        HttpResponse response = request.executeMedia();
        try {
            InputStream in = response.getContent();
            byte[] content =
                    ResponseBodyReader.read(
                            in == null ? InputStream.nullInputStream() : in,
                            response.getHeaders().getContentLength());
            response.ignore(); // returns the connection to the pool
            return new VersionedObject(
                    content, response.getHeaders().getFirstHeaderStringValue("x-goog-generation"));
        } catch (IOException e) {
            response.disconnect();
            throw e;
        }
    }

    @Override
    public Head head(String name) throws BucketException {
        StorageObject object = send(() -> client.objects().get(bucket, name).execute());
        ObjectInfo info = info(object);
        Map<String, String> metadata = object.getMetadata();
        return new Head(
                info.size(),
                info.modified(),
                String.valueOf(object.getGeneration()),
                metadata == null ? null : metadata.get(UPLOAD_MARK));
    }

    private static ObjectInfo info(StorageObject object) {
        return new ObjectInfo(
                object.getName(),
                object.getSize() == null ? 0 : object.getSize().longValue(),
                Instant.ofEpochMilli(object.getUpdated().getValue()));
    }

    @Override
    public Page list(Listing listing) throws BucketException {
        Objects page =
                send(() ->
                        client.objects()
                                .list(bucket)
                                .setPrefix(listing.prefix())
                                .setDelimiter(listing.folders() ? "/" : null)
                                .setStartOffset(listing.after())
                                .setPageToken(listing.token())
                                .setMaxResults((long) listing.limit())
                                .setFields("kind,nextPageToken,prefixes,items(name,size,updated)")
                                .execute());
        if (page == null || !"storage#objects".equals(page.getKind())) {
            throw new BucketException(Kind.TRANSIENT, "the response is not a listing", null);
        }
        return new Page(
                page.getItems() == null
                        ? List.of()
                        : page.getItems().stream().map(GcsBucket::info).toList(),
                page.getPrefixes() == null ? List.of() : page.getPrefixes(),
                page.getNextPageToken());
    }

    @Override
    public void put(String name, RequestPayload content) throws BucketException {
        pacer.write(name, () -> insert(properties(name, null), content, null));
    }

    @Override
    public String putIf(String name, RequestPayload content, String version, String mark)
            throws BucketException {
        long expected;
        try {
            expected = version == null ? ABSENT : Long.parseLong(version);
        } catch (NumberFormatException e) {
            // Versions may come from clients, as ETags.
            throw new BucketException(
                    Kind.CONDITION_FAILED, "the object's generation does not exist", e);
        }
        return String.valueOf(
                pacer.write(name, () -> insert(properties(name, mark), content, expected))
                        .getGeneration());
    }

    /**
     * Writes properties and content in one request.
     *
     * @param generation the generation that the write must replace; null for any
     */
    private StorageObject insert(StorageObject properties, RequestPayload content, Long generation)
            throws IOException {
        Storage.Objects.Insert request =
                client.objects()
                        .insert(bucket, properties, new PayloadContent(content))
                        .setIfGenerationMatch(generation);
        request.setDisableGZipContent(true).getMediaHttpUploader().setDirectUploadEnabled(true);
        return request.execute();
    }

    /**
     * @param mark null for none
     */
    private StorageObject properties(String name, String mark) {
        Map<String, String> metadata = new HashMap<>(config.objectMetadata());
        if (mark != null) {
            metadata.put(UPLOAD_MARK, mark);
        }
        String cacheControl = config.objectCacheControl();
        return new StorageObject()
                .setName(name)
                .setContentType(RequestPayload.CONTENT_TYPE)
                .setCacheControl(cacheControl.isEmpty() ? null : cacheControl)
                .setMetadata(metadata.isEmpty() ? null : metadata);
    }

    @Override
    public Upload upload(String name, String mark) throws BucketException {
        pacer.await(name);
        return send(() -> ResumableUpload.begin(client, bucket, properties(name, mark)));
    }

    @Override
    public void copy(String from, String to) throws BucketException {
        Storage.Objects.Copy request =
                send(() -> client.objects().copy(bucket, from, bucket, to, null));
        pacer.write(to, request.setDisableGZipContent(true)::execute);
    }

    @Override
    public void delete(String name) throws BucketException {
        pacer.await(name);
        send(() -> client.objects().delete(bucket, name).execute());
    }

    @Override
    public boolean deleteCurrentVersion(String name) throws BucketException {
        pacer.await(name);
        long generation = Long.parseLong(head(name).version());
        send(() -> client.objects().delete(bucket, name).setGeneration(generation).execute());
        return true;
    }

    @Override
    @SuppressWarnings("deprecation") // The transport gives no other access to its pool.
    public void reconnect() {
        ((ApacheHttpTransport) client.getRequestFactory().getTransport())
                .getHttpClient()
                .getConnectionManager()
                .closeIdleConnections(0, TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
        try {
            client.getRequestFactory().getTransport().shutdown();
        } catch (IOException e) {
            LOG.debug("closing the connections to {} failed", endpoint(), e);
        }
    }
}
