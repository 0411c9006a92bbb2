package io.tempo.core.storage.blocks;

import java.util.Set;
import java.util.regex.Pattern;

/**
 * The names of all files that this server or Tempo writes into {@code <tenant>/<id>/}. A store may
 * be shared with other programs, so no other file is deleted, or counted as part of a block.
 */
public final class BlockFiles {

    /** The file in an expired block that says why it expired. */
    public static final String EXPIRED = "expired.json";

    /** The file in a live-store's block that says when it was copied to object storage. */
    public static final String FLUSHED = "flushed";

    /** The meta of a block that a live-store has released. */
    public static final String DELETED_META = "meta.deleted.json";

    /** The trace IDs or the query of a redaction. */
    public static final String REDACTION = "redaction.json";

    /** The trace IDs that a redaction's search has found. */
    public static final String TRACES = "traces";

    /** The blocks that existed when a redaction was submitted. */
    public static final String EARLIER_BLOCKS = "earlier-blocks";

    private static final Set<String> NAMES =
            Set.of(
                    BlockStore.META,
                    BlockStore.COMPACTED_META,
                    BlockStore.META_COPY,
                    BlockStore.DATA,
                    BlockStore.INDEX,
                    BlockStore.SPAN_INDEX,
                    BlockStore.NO_COMPACT_FLAG,
                    BlockStore.SUCCESSOR,
                    BlockStore.RESTORED,
                    EXPIRED,
                    FLUSHED,
                    DELETED_META,
                    REDACTION,
                    TRACES,
                    EARLIER_BLOCKS);

    private static final Pattern BLOOM = Pattern.compile(BlockStore.BLOOM_PREFIX + "\\d+");

    private BlockFiles() {}

    /** Whether a path below a block's folder is that of one of these files. */
    public static boolean isName(String name) {
        return NAMES.contains(name) || BLOOM.matcher(name).matches();
    }

    /** Whether a key is that of one of these files, directly in the folder of a block. */
    public static boolean isKey(String key) {
        return BlockStore.blockOf(key).isPresent() && isName(name(key));
    }

    /** The last element of a key. */
    public static String name(String key) {
        return key.substring(key.lastIndexOf('/') + 1);
    }
}
