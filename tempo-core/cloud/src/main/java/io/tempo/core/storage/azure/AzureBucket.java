package io.tempo.core.storage.azure;

import static io.tempo.core.storage.azure.AzureFailures.send;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.azure.core.http.rest.PagedIterable;
import com.azure.core.http.rest.PagedResponse;
import com.azure.core.util.BinaryData;
import com.azure.core.util.Context;
import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.models.BlobDownloadContentResponse;
import com.azure.storage.blob.models.BlobItem;
import com.azure.storage.blob.models.BlobItemProperties;
import com.azure.storage.blob.models.BlobProperties;
import com.azure.storage.blob.models.BlobRange;
import com.azure.storage.blob.models.BlobRequestConditions;
import com.azure.storage.blob.models.DeleteSnapshotsOptionType;
import com.azure.storage.blob.models.DownloadRetryOptions;
import com.azure.storage.blob.models.ListBlobsOptions;
import com.azure.storage.blob.options.BlockBlobCommitBlockListOptions;
import com.azure.storage.blob.options.BlockBlobSimpleUploadOptions;
import com.azure.storage.blob.specialized.BlockBlobClient;

import io.tempo.core.proxy.HttpProxies;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.VersionedObject;
import io.tempo.core.storage.bucket.Bucket;
import io.tempo.core.storage.bucket.BucketException;
import io.tempo.core.storage.bucket.ReadProgressListener;
import io.tempo.core.storage.bucket.RequestPayload;

import java.net.URI;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/** Implements {@link Bucket} for an Azure container. The version of an object is its ETag. */
final class AzureBucket implements Bucket {

    /**
     * The metadata key that marks a blob with its upload. Azure requires such keys to be C#
     * identifiers.
     */
    private static final String UPLOAD_MARK = "tempo_upload";

    private static final DownloadRetryOptions NO_RETRIES =
            new DownloadRetryOptions().setMaxRetryRequests(0);

    private final BlobContainerClient container;
    private final ResettableAzureHttpClient pool;
    private final String endpoint;

    AzureBucket(
            BlobContainerClient container, ResettableAzureHttpClient pool, HttpProxies proxies) {
        String account = container.getAccountUrl();
        this.endpoint = account + proxies.route(URI.create(account));
        this.container = container;
        this.pool = pool;
    }

    private BlockBlobClient blob(String name) {
        return container.getBlobClient(name).getBlockBlobClient();
    }

    private static BinaryData body(RequestPayload content) throws BucketException {
        return BinaryData.fromBytes(content.bytes());
    }

    @Override
    public String url() {
        return "az://" + container.getBlobContainerName() + '/';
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
        return send(() -> download(name, new BlobRange(offset, (long) length))).content();
    }

    private VersionedObject download(String name, BlobRange range) {
        Context context =
                ReadProgressListener.current()
                        .map(progress -> new Context(AzureConnection.PROGRESS, progress))
                        .orElse(Context.NONE);
        BlobDownloadContentResponse response =
                blob(name)
                        .downloadContentWithResponse(
                                NO_RETRIES, null, range, false, READ_LIMIT, context);
        return new VersionedObject(
                response.getValue().toBytes(),
                unquoted(response.getDeserializedHeaders().getETag()));
    }

    /** The SDK removes the quotes from some ETags only. */
    private static String unquoted(String tag) {
        return tag.replace("\"", "");
    }

    @Override
    public Head head(String name) throws BucketException {
        BlobProperties blob = send(() -> blob(name).getProperties());
        return new Head(
                blob.getBlobSize(),
                blob.getLastModified().toInstant(),
                unquoted(blob.getETag()),
                blob.getMetadata() == null ? null : blob.getMetadata().get(UPLOAD_MARK));
    }

    @Override
    public Page list(Listing listing) throws BucketException {
        ListBlobsOptions options =
                new ListBlobsOptions()
                        .setPrefix(listing.prefix().isEmpty() ? null : listing.prefix())
                        .setMaxResultsPerPage(listing.limit());
        return send(() -> {
            PagedIterable<BlobItem> blobs =
                    listing.folders()
                            ? container.listBlobsByHierarchy("/", options, null)
                            : container.listBlobs(options, null);
            return page(blobs.iterableByPage(listing.token()).iterator().next());
        });
    }

    private static Page page(PagedResponse<BlobItem> page) {
        List<ObjectInfo> objects = new ArrayList<>();
        List<String> folders = new ArrayList<>();
        for (BlobItem item : page.getValue()) {
            if (Boolean.TRUE.equals(item.isPrefix())) {
                folders.add(item.getName());
            } else {
                BlobItemProperties blob = item.getProperties();
                objects.add(
                        new ObjectInfo(
                                item.getName(),
                                blob.getContentLength(),
                                blob.getLastModified().toInstant()));
            }
        }
        return new Page(objects, folders, page.getContinuationToken());
    }

    @Override
    public void put(String name, RequestPayload content) throws BucketException {
        put(name, new BlockBlobSimpleUploadOptions(body(content)));
    }

    @Override
    public String putIf(String name, RequestPayload content, String version, String mark)
            throws BucketException {
        BlobRequestConditions condition =
                version == null
                        ? new BlobRequestConditions().setIfNoneMatch("*")
                        : new BlobRequestConditions().setIfMatch('"' + version + '"');
        return put(
                name,
                new BlockBlobSimpleUploadOptions(body(content))
                        .setMetadata(Map.of(UPLOAD_MARK, mark))
                        .setRequestConditions(condition));
    }

    private String put(String name, BlockBlobSimpleUploadOptions blob) throws BucketException {
        return unquoted(
                send(() -> blob(name).uploadWithResponse(blob, null, Context.NONE))
                        .getValue()
                        .getETag());
    }

    @Override
    public Upload upload(String name, String mark) {
        return new StagedBlocks(blob(name), mark);
    }

    @Override
    public void copy(String from, String to) {
        throw new UnsupportedOperationException(
                "server-side copy is not supported on Azure, where it is asynchronous or needs a"
                        + " signed URL");
    }

    @Override
    public void delete(String name) throws BucketException {
        // A blob with snapshots can be deleted only with them.
        DeleteSnapshotsOptionType snapshots = DeleteSnapshotsOptionType.INCLUDE;
        send(() -> blob(name).deleteWithResponse(snapshots, null, null, Context.NONE));
    }

    @Override
    public void reconnect() {
        pool.replace();
    }

    @Override
    public void close() {
        // The SDK's clients cannot be closed; Java's HTTP client ends once it is unreachable.
    }

    /** An upload by Put Block and Put Block List. */
    private static final class StagedBlocks implements Upload {
        private final BlockBlobClient blob;
        private final String mark;
        private final Map<Integer, String> staged = new ConcurrentSkipListMap<>();

        StagedBlocks(BlockBlobClient blob, String mark) {
            this.blob = blob;
            this.mark = mark;
        }

        @Override
        public void part(int number, RequestPayload content, boolean last) throws BucketException {
            // The ids of a blob must have one length. The mark keeps concurrent uploads apart.
            String name = String.format(Locale.ROOT, "%s-%05d", mark, number);
            String id = Base64.getEncoder().encodeToString(name.getBytes(US_ASCII));
            BinaryData body = body(content);
            send(() -> {
                blob.stageBlock(id, body);
                return staged.put(number, id);
            });
        }

        @Override
        public void complete() throws BucketException {
            BlockBlobCommitBlockListOptions list =
                    new BlockBlobCommitBlockListOptions(List.copyOf(staged.values()))
                            .setMetadata(Map.of(UPLOAD_MARK, mark));
            send(() -> blob.commitBlockListWithResponse(list, null, Context.NONE));
        }

        @Override
        public void abort() {
            // There is no such request: Azure discards uncommitted blocks after a week.
        }
    }
}
