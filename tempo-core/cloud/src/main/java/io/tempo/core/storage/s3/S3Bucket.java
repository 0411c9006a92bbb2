package io.tempo.core.storage.s3;

import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.VersionedObject;
import io.tempo.core.storage.bucket.Bucket;
import io.tempo.core.storage.bucket.BucketException;
import io.tempo.core.storage.bucket.BucketException.Kind;
import io.tempo.core.storage.bucket.RequestPayload;
import io.tempo.core.storage.bucket.ResponseBodyReader;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.CompleteMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.CopyObjectRequest;
import software.amazon.awssdk.services.s3.model.CreateMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.DeleteObjectRequest;
import software.amazon.awssdk.services.s3.model.DeleteObjectsRequest;
import software.amazon.awssdk.services.s3.model.DeletedObject;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.HeadObjectRequest;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.UploadPartRequest;
import software.amazon.awssdk.utils.StringUtils;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Implements {@link Bucket} for S3, and sets each request's headers and timeout. */
final class S3Bucket implements Bucket {

    private static final Logger LOG = LoggerFactory.getLogger(S3Bucket.class);

    /** Marks an object with the upload that wrote it. */
    private static final String UPLOAD_MARK = "tempo-upload";

    /** The form of ETags that the server accepts in {@code If-Match}. */
    private enum Tags {
        UNKNOWN,
        QUOTED,
        /** Ceph RGW and DigitalOcean Spaces send quoted ETags, but compare without quotes. */
        UNQUOTED
    }

    private final S3Client client;
    private final ResettableS3HttpClient pool;
    private final String bucket;
    private final String endpoint;
    private final RequestHeaders headers;
    private final WriteChecksums checksums = new WriteChecksums();
    private final AwsRequestOverrideConfiguration asking;
    private final AwsRequestOverrideConfiguration reading;
    private final AwsRequestOverrideConfiguration writing;
    private final AwsRequestOverrideConfiguration writingOnCondition;
    private final AwsRequestOverrideConfiguration writingPart;
    private final AwsRequestOverrideConfiguration completing;
    private final AwsRequestOverrideConfiguration copying;
    private final LeaseVersionCleaner superseded = new LeaseVersionCleaner(this::delete);
    private volatile Tags tags = Tags.UNKNOWN;

    /**
     * @param client closed with this
     * @param pool the client's connections; closed with this
     */
    S3Bucket(
            S3Client client,
            ResettableS3HttpClient pool,
            String bucket,
            String endpoint,
            RequestHeaders headers) {
        this.client = client;
        this.pool = pool;
        this.bucket = bucket;
        this.endpoint = endpoint;
        this.headers = headers;
        this.asking = options(READ_LIMIT, Map.of());
        this.reading = options(READ_LIMIT, headers.reading());
        this.writing = options(WRITE_LIMIT, headers.writing());
        this.writingOnCondition = options(CONDITIONAL_WRITE_LIMIT, headers.writing());
        this.writingPart = options(WRITE_LIMIT, headers.reading());
        this.completing = options(WRITE_LIMIT, Map.of());
        this.copying = options(WRITE_LIMIT, headers.copying());
    }

    private static AwsRequestOverrideConfiguration options(
            Duration limit, Map<String, String> headers) {
        AwsRequestOverrideConfiguration.Builder options =
                AwsRequestOverrideConfiguration.builder().apiCallTimeout(limit);
        headers.forEach(options::putHeader);
        return options.build();
    }

    private static <T> T send(Supplier<T> request) throws BucketException {
        try {
            return request.get();
        } catch (SdkException e) {
            throw S3Failures.of(e);
        }
    }

    /** Sends a request that needs a checksum in some buckets. */
    private <T> T write(RequestBody body, WriteChecksums.Write<T> write) throws BucketException {
        return send(() -> checksums.send(body, write));
    }

    private static RequestBody body(RequestPayload content) {
        return RequestBody.fromContentProvider(
                content::open, content.length(), RequestPayload.CONTENT_TYPE);
    }

    @Override
    public String url() {
        return "s3://" + bucket + '/';
    }

    @Override
    public String endpoint() {
        return endpoint;
    }

    // ---- reading ----

    @Override
    public VersionedObject get(String name) throws BucketException {
        return get(name, null);
    }

    @Override
    public byte[] get(String name, long offset, int length) throws BucketException {
        return get(name, "bytes=" + offset + '-' + (offset + length - 1)).content();
    }

    private VersionedObject get(String name, String range) throws BucketException {
        GetObjectRequest request =
                GetObjectRequest.builder()
                        .bucket(bucket)
                        .key(name)
                        .range(range)
                        .overrideConfiguration(reading)
                        .build();
        return send(() -> client.getObject(request, S3Bucket::object));
    }

    private static VersionedObject object(GetObjectResponse response, AbortableInputStream in)
            throws BucketException {
        try {
            byte[] content = ResponseBodyReader.read(in, response.contentLength());
            return new VersionedObject(content, response.eTag());
        } catch (BucketException e) {
            in.abort();
            throw e;
        }
    }

    @Override
    public Head head(String name) throws BucketException {
        HeadObjectResponse head = headObject(name);
        return new Head(
                head.contentLength(),
                head.lastModified(),
                head.eTag(),
                head.metadata().get(UPLOAD_MARK));
    }

    private HeadObjectResponse headObject(String name) throws BucketException {
        HeadObjectRequest request =
                HeadObjectRequest.builder()
                        .bucket(bucket)
                        .key(name)
                        .overrideConfiguration(reading)
                        .build();
        try {
            return send(() -> client.headObject(request));
        } catch (BucketException e) {
            if (!(e.getCause() instanceof AwsServiceException refused)
                    || refused.statusCode() != 400) {
                throw e;
            }
            // A response to HEAD has no error code. That of a listing shows expired credentials,
            // which the SDK then renews.
            send(() ->
                    client.listObjectsV2(r ->
                            r.bucket(bucket)
                                    .prefix(name)
                                    .maxKeys(1)
                                    .overrideConfiguration(asking)));
            return send(() -> client.headObject(request));
        }
    }

    @Override
    public Page list(Listing listing) throws BucketException {
        ListObjectsV2Request request =
                ListObjectsV2Request.builder()
                        .bucket(bucket)
                        .prefix(listing.prefix())
                        .delimiter(listing.folders() ? "/" : null)
                        .startAfter(listing.token() == null ? listing.after() : null)
                        .continuationToken(listing.token())
                        .maxKeys(listing.limit())
                        .overrideConfiguration(asking)
                        .build();
        ListObjectsV2Response response = send(() -> client.listObjectsV2(request));
        if (response.isTruncated() == null && response.name() == null) {
            // The SDK reads an empty body, or any other XML, as a listing without objects.
            throw new BucketException(Kind.TRANSIENT, "the response is not a listing", null);
        }
        String next =
                Boolean.FALSE.equals(response.isTruncated())
                        ? null
                        : response.nextContinuationToken();
        boolean stuck = Boolean.TRUE.equals(response.isTruncated()) && StringUtils.isEmpty(next);
        // The check of access asks for one name and needs no further page.
        if (stuck && listing.limit() > 1) {
            throw new BucketException(
                    Kind.OTHER,
                    "the listing is truncated, but has no continuation token: the server must"
                            + " support ListObjectsV2",
                    null);
        }
        return new Page(
                response.contents().stream()
                        .map(o -> new ObjectInfo(o.key(), o.size(), o.lastModified()))
                        .toList(),
                response.commonPrefixes().stream().map(CommonPrefix::prefix).toList(),
                next);
    }

    // ---- writing ----

    @Override
    public void put(String name, RequestPayload content) throws BucketException {
        put(name, content, PutObjectRequest.builder().overrideConfiguration(writing));
    }

    private PutObjectResponse put(
            String name, RequestPayload content, PutObjectRequest.Builder request)
            throws BucketException {
        RequestBody body = body(content);
        request.bucket(bucket).key(name).storageClass(headers.storageClass(name));
        return write(body, md5 -> client.putObject(request.contentMD5(md5).build(), body));
    }

    @Override
    public String putIf(String name, RequestPayload content, String version, String mark)
            throws BucketException {
        if (version == null) {
            return putIfMatch(name, content, null, mark);
        }
        Tags known = tags;
        String unquoted = version.replace("\"", "");
        if (known != Tags.UNKNOWN) {
            return putIfMatch(name, content, known == Tags.QUOTED ? version : unquoted, mark);
        }
        try {
            String written = putIfMatch(name, content, version, mark);
            tags = Tags.QUOTED;
            return written;
        } catch (BucketException e) {
            // Only a refusal of the current ETag can be due to its quotes.
            if (e.kind() != Kind.CONDITION_FAILED || !version.equals(head(name).version())) {
                throw e;
            }
        }
        String written = putIfMatch(name, content, unquoted, mark);
        LOG.info("{} accepts If-Match only without quotes; sending it that way", endpoint);
        tags = Tags.UNQUOTED;
        return written;
    }

    /**
     * @param tag null if the object must not exist
     */
    private String putIfMatch(String name, RequestPayload content, String tag, String mark)
            throws BucketException {
        PutObjectRequest.Builder request =
                PutObjectRequest.builder()
                        .metadata(Map.of(UPLOAD_MARK, mark))
                        .ifMatch(tag)
                        .ifNoneMatch(tag == null ? "*" : null)
                        .overrideConfiguration(writingOnCondition);
        try {
            return tag == null
                    ? put(name, content, request).eTag()
                    : superseded.replace(name, () -> put(name, content, request)).eTag();
        } catch (BucketException e) {
            throw S3Failures.ofConditional(e);
        }
    }

    @Override
    public void delete(String name) throws BucketException {
        delete(name, null);
    }

    @Override
    public Set<String> deleteBatch(List<String> names) throws BucketException {
        List<ObjectIdentifier> objects =
                names.stream().map(name -> ObjectIdentifier.builder().key(name).build()).toList();
        DeleteObjectsRequest request =
                DeleteObjectsRequest.builder()
                        .bucket(bucket)
                        .delete(delete -> delete.objects(objects))
                        .overrideConfiguration(asking)
                        .build();
        return send(() -> client.deleteObjects(request)).deleted().stream()
                .map(DeletedObject::key)
                .collect(Collectors.toSet());
    }

    @Override
    public boolean deleteCurrentVersion(String name) throws BucketException {
        String version = headObject(name).versionId();
        if (StringUtils.isEmpty(version)) {
            return false;
        }
        delete(name, version);
        return true;
    }

    /** Permanently deletes one version of an object, or the object if {@code versionId} is null. */
    private void delete(String name, String versionId) throws BucketException {
        DeleteObjectRequest.Builder request =
                DeleteObjectRequest.builder().bucket(bucket).key(name).versionId(versionId);
        write(
                RequestBody.empty(),
                md5 -> client.deleteObject(request.overrideConfiguration(deleting(md5)).build()));
    }

    private AwsRequestOverrideConfiguration deleting(String md5) {
        return md5 == null ? asking : asking.toBuilder().putHeader("Content-MD5", md5).build();
    }

    @Override
    public void copy(String from, String to) throws BucketException {
        CopyObjectRequest request =
                CopyObjectRequest.builder()
                        .sourceBucket(bucket)
                        .sourceKey(from)
                        .destinationBucket(bucket)
                        .destinationKey(to)
                        .storageClass(headers.storageClass(to))
                        .overrideConfiguration(copying)
                        .build();
        send(() -> client.copyObject(request));
    }

    @Override
    public Upload upload(String name, String mark) throws BucketException {
        CreateMultipartUploadRequest request =
                CreateMultipartUploadRequest.builder()
                        .bucket(bucket)
                        .key(name)
                        .metadata(Map.of(UPLOAD_MARK, mark))
                        .storageClass(headers.storageClass(name))
                        .overrideConfiguration(writing)
                        .build();
        return new Parts(name, send(() -> client.createMultipartUpload(request)).uploadId());
    }

    @Override
    public void reconnect() {
        pool.replace();
    }

    @Override
    public void close() {
        client.close();
        pool.close();
    }

    /** A multipart upload. */
    private final class Parts implements Upload {
        private final String name;
        private final String id;
        private final Map<Integer, CompletedPart> sent = new ConcurrentSkipListMap<>();

        Parts(String name, String id) {
            this.name = name;
            this.id = id;
        }

        @Override
        public void part(int number, RequestPayload content, boolean last) throws BucketException {
            RequestBody body = body(content);
            UploadPartRequest.Builder request =
                    UploadPartRequest.builder()
                            .bucket(bucket)
                            .key(name)
                            .uploadId(id)
                            .partNumber(number)
                            .overrideConfiguration(writingPart);
            String tag =
                    write(body, md5 -> client.uploadPart(request.contentMD5(md5).build(), body))
                            .eTag();
            sent.put(number, CompletedPart.builder().partNumber(number).eTag(tag).build());
        }

        @Override
        public void complete() throws BucketException {
            CompleteMultipartUploadRequest request =
                    CompleteMultipartUploadRequest.builder()
                            .bucket(bucket)
                            .key(name)
                            .uploadId(id)
                            .multipartUpload(m -> m.parts(List.copyOf(sent.values())))
                            .overrideConfiguration(completing)
                            .build();
            send(() -> client.completeMultipartUpload(request));
        }

        @Override
        public void abort() throws BucketException {
            send(() ->
                    client.abortMultipartUpload(r ->
                            r.bucket(bucket).key(name).uploadId(id).overrideConfiguration(asking)));
        }
    }
}
