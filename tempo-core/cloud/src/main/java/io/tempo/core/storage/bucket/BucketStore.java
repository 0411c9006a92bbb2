package io.tempo.core.storage.bucket;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Lists;
import com.google.common.collect.Multiset;

import io.tempo.core.parquet.RangeReader;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.ObjectKeys;
import io.tempo.core.storage.ObjectOutput;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.PreconditionFailedException;
import io.tempo.core.storage.VersionedObject;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Implements an object store on top of a cloud provider's {@link Bucket}.
 *
 * <p>Requests are retried while the server is busy or unreachable, or breaks off a response. Large
 * objects are written in parts. A rename copies first and then deletes. Calls block; on virtual
 * threads they occupy no platform thread.
 */
public abstract class BucketStore implements ObjectStore {

    private static final Logger LOG = LoggerFactory.getLogger(BucketStore.class);

    private final AtomicBoolean hasRefusedBatch = new AtomicBoolean();

    /** The keys of those that are running. */
    private final Multiset<String> conditionalWrites = ConcurrentHashMultiset.create();

    private final Bucket bucket;
    private final BucketSettings settings;
    private final BucketClient client;
    private final BucketListing listing;

    /**
     * Creates a store without sending a request.
     *
     * @param bucket closed with this store
     */
    protected BucketStore(Bucket bucket, BucketSettings settings, RequestMetrics metrics) {
        this.bucket = bucket;
        this.settings = settings;
        this.client = new BucketClient(bucket, settings, metrics, Bucket.STALL);
        this.listing = new BucketListing(client, settings.listConcurrency());
    }

    /**
     * Checks that the bucket can be listed.
     *
     * @throws IOException naming the bucket and the server's response; the cause is the exception
     *     of the vendor's library
     */
    protected final void checkAccess() throws IOException {
        listing.check();
    }

    /** Calls {@link #checkAccess}, and closes this store if that fails. */
    protected final void checkAccessOrClose() throws IOException {
        try {
            checkAccess();
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    @Override
    public final String location() {
        return bucket.url() + settings.prefix();
    }

    @Override
    public final void put(String key, byte[] content) throws IOException {
        client.put(ObjectKeys.check(key), RequestPayload.of(content));
    }

    @Override
    public final void put(String key, Path file) throws IOException {
        ObjectKeys.check(key);
        try (FileChannel channel = FileChannel.open(file)) {
            long size = channel.size();
            long partSize = settings.parts().forObject(size);
            if (size <= partSize) {
                client.putChecked(key, FileRangeStream.payload(channel, 0, size));
                return;
            }
            int parts = (int) Math.ceilDiv(size, partSize);
            try (MultipartUpload upload = new MultipartUpload(client, key)) {
                Concurrently.forEach(
                        IntStream.rangeClosed(1, parts).boxed().toList(),
                        settings.parallelParts(),
                        number -> {
                            long offset = (number - 1) * partSize;
                            long length = Math.min(partSize, size - offset);
                            RequestPayload part = FileRangeStream.payload(channel, offset, length);
                            upload.part(number, part, number == parts);
                        });
                upload.complete();
            }
        }
    }

    @Override
    public final ObjectOutput create(String key) {
        return new BucketOutput(client, ObjectKeys.check(key), settings.parts());
    }

    @Override
    public final byte[] get(String key) throws IOException {
        return getVersioned(key).content();
    }

    @Override
    public final VersionedObject getVersioned(String key) throws IOException {
        ObjectKeys.check(key);
        return client.read("read", key, Bucket::get);
    }

    @Override
    public final RangeReader open(String key) throws IOException {
        return open(key, stat(key).size());
    }

    @Override
    public final RangeReader open(String key, long size) {
        return new BucketRangeReader(client, ObjectKeys.check(key), size);
    }

    @Override
    public final List<ObjectInfo> list(String prefix) throws IOException {
        return listing.objects(ObjectKeys.checkPrefix(prefix));
    }

    @Override
    public final void forEach(String prefix, Consumer<ObjectInfo> action) throws IOException {
        ObjectKeys.checkPrefix(prefix);
        listing.forEach(prefix, action);
    }

    @Override
    public final List<String> listFolders(String prefix) throws IOException {
        return listing.folders(ObjectKeys.checkPrefix(prefix));
    }

    @Override
    public final ObjectInfo stat(String key) throws IOException {
        ObjectKeys.check(key);
        Bucket.Head head = client.head(key);
        return new ObjectInfo(key, head.size(), head.modified());
    }

    @Override
    public final String putIfAbsent(String key, byte[] content) throws IOException {
        return putIf(ObjectKeys.check(key), content, null);
    }

    @Override
    public final String putIfUnchanged(String key, byte[] content, String version)
            throws IOException {
        return putIf(ObjectKeys.check(key), content, version);
    }

    private String putIf(String key, byte[] content, String version) throws IOException {
        String mark = UUID.randomUUID().toString();
        // A caller that repeats a running write, as a replica's log does, has waited for it in
        // vain.
        if (conditionalWrites.add(key, 1) > 0) {
            client.reconnect();
        }
        try {
            return client.send(
                    "conditionally write",
                    key,
                    Bucket.CONDITIONAL_WRITE_LIMIT,
                    (to, name) -> to.putIf(name, RequestPayload.of(content), version, mark));
        } catch (PreconditionFailedException | NoSuchObjectException refused) {
            // Some servers answer 404 instead of 412 if the object to replace is gone.
            String written = client.versionIfMarked(key, mark);
            if (written == null) {
                throw new PreconditionFailedException(key);
            }
            return written;
        } finally {
            conditionalWrites.remove(key);
        }
    }

    @Override
    public final void delete(String key) throws IOException {
        try {
            client.write("delete", ObjectKeys.check(key), Bucket.READ_LIMIT, Bucket::delete);
        } catch (NoSuchObjectException e) {
            // Never written, or deleted by an attempt whose response was lost.
        }
    }

    @Override
    public final Map<String, IOException> deleteAll(List<String> keys, int concurrency)
            throws IOException {
        List<String> left = new ArrayList<>();
        for (List<String> batch : Lists.partition(keys, Bucket.MAX_BATCH)) {
            List<String> names = batch.stream().map(ObjectKeys::check).map(client::name).toList();
            Set<String> deleted =
                    batch.size() > 1 ? deleteBatch(batch.getFirst(), names) : Set.of();
            batch.stream().filter(key -> !deleted.contains(client.name(key))).forEach(left::add);
        }
        // Single requests work on all servers, and their errors name the object.
        return ObjectStore.super.deleteAll(left, concurrency);
    }

    private Set<String> deleteBatch(String firstKey, List<String> names) {
        try {
            return client.send(
                    "delete a batch from",
                    firstKey,
                    Bucket.READ_LIMIT,
                    (from, _) -> from.deleteBatch(names));
        } catch (IOException e) {
            LOG.atLevel(hasRefusedBatch.getAndSet(true) ? Level.DEBUG : Level.INFO)
                    .log(
                            "a batch delete failed, so objects are deleted one by one: {}",
                            e.getMessage());
            return Set.of();
        }
    }

    @Override
    public final void purge(String key) throws IOException {
        ObjectKeys.check(key);
        try {
            // Each attempt of the one write may have left a version.
            for (int version = 0; version <= settings.attempts(); version++) {
                if (!client.send(
                        "delete", key, Bucket.READ_LIMIT, BucketStore::deleteVersionIfPermitted)) {
                    break;
                }
            }
        } catch (NoSuchObjectException gone) {
            return;
        }
        delete(key);
    }

    private static boolean deleteVersionIfPermitted(Bucket bucket, String name)
            throws BucketException {
        try {
            return bucket.deleteCurrentVersion(name);
        } catch (BucketException e) {
            if (e.kind().isRetried() || e.kind() == BucketException.Kind.MISSING) {
                throw e;
            }
            LOG.warn(
                    "cannot delete the version of {}{}; it stays until a life-cycle rule expires"
                            + " it: {}",
                    bucket.url(),
                    name,
                    e.getMessage());
            return false;
        }
    }

    @Override
    public final void rename(String from, String to) throws IOException {
        ObjectKeys.check(to);
        long size = stat(from).size();
        if (from.equals(to)) {
            return;
        }
        if (size <= settings.largestCopy()) {
            client.write("copy", from, (within, name) -> within.copy(name, client.name(to)));
        } else if (size <= settings.parts().first()) {
            put(to, get(from));
        } else {
            readAndWrite(open(from, size), to);
        }
        delete(from);
    }

    private void readAndWrite(RangeReader source, String to) throws IOException {
        int step = settings.parts().first();
        try (ObjectOutput output = create(to)) {
            for (long offset = 0; offset < source.size(); offset += step) {
                ByteBuffer part = source.read(offset, (int) Math.min(step, source.size() - offset));
                output.write(part.array(), part.arrayOffset(), part.remaining());
            }
            output.commit();
        }
    }

    @Override
    public final void close() {
        client.close();
    }
}
