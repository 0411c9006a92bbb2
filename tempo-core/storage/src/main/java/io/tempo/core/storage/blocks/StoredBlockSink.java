package io.tempo.core.storage.blocks;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.block.BlockSink;
import io.tempo.core.files.FileFailure;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.ObjectStore;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.OutputStream;
import java.util.UUID;

/** Writes the objects of a block to an object store. */
final class StoredBlockSink implements BlockSink {

    private static final Logger LOG = LoggerFactory.getLogger(StoredBlockSink.class);

    private final ObjectStore objects;
    private final TenantId tenant;
    private final UUID block;
    private final Runnable published;
    private CommittingStream last;

    /**
     * @param published is called when the block exists
     */
    StoredBlockSink(ObjectStore objects, TenantId tenant, UUID block, Runnable published) {
        this.objects = objects;
        this.tenant = tenant;
        this.block = block;
        this.published = published;
    }

    @Override
    public OutputStream open(String name) throws IOException {
        last = new CommittingStream(objects.create(BlockStore.key(tenant, block, name)));
        return last;
    }

    @Override
    public void publish(BlockMeta meta) throws IOException {
        publish(objects, tenant, block, BlockMetaJson.write(meta));
        published.run();
    }

    /** Writes the meta of a block, which then exists, and its {@link BlockStore#META_COPY}. */
    static void publish(ObjectStore objects, TenantId tenant, UUID block, byte[] meta)
            throws IOException {
        objects.put(BlockStore.key(tenant, block, META_OBJECT_NAME), meta);
        try {
            objects.put(BlockStore.key(tenant, block, BlockStore.META_COPY), meta);
        } catch (IOException e) {
            LOG.warn(
                    "block {} is stored, but writing its backup meta.copy.json failed: {}",
                    block,
                    FileFailure.describe(e));
        }
    }

    @Override
    public void giveUp() {
        if (last == null) {
            return;
        }
        try {
            last.giveUp();
        } catch (IOException e) {
            LOG.warn(
                    "deleting the files of unfinished block {} failed: {}",
                    block,
                    FileFailure.describe(e));
        }
    }
}
