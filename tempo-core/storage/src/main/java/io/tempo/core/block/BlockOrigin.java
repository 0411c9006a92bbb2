package io.tempo.core.block;

import java.util.Arrays;

/**
 * Where the spans of a block come from, which decides whether Tempo 2 can have stored them in
 * another block too. A merged block has the last of its inputs' origins, in this order.
 */
public enum BlockOrigin {
    /** All spans were received by this server, not by Tempo. */
    RECEIVED("received"),

    /** Tempo may have written spans, but no other block of this origin has them. */
    DEDUPLICATED("deduplicated"),

    /** Written by Tempo, or merged by a version up to 0.9, or from such blocks. */
    UNKNOWN("");

    private final String text;

    BlockOrigin(String text) {
        this.text = text;
    }

    /**
     * The origin of a block. Only a rewrite records it, since that would otherwise lose it: a block
     * of level 0 has bloom checksums only if this project has received its spans.
     */
    public static BlockOrigin of(BlockMeta block) {
        boolean isReceived =
                block.compactionLevel() == 0
                        && block.replicationFactor() != 0
                        && !block.bloomChecksums().isEmpty();
        return isReceived ? RECEIVED : block.recordedOrigin();
    }

    /** The value in a meta; empty for {@link #UNKNOWN}, which is not written. */
    public String text() {
        return text;
    }

    /** The origin with a {@link #text}; {@link #UNKNOWN} for any other text. */
    public static BlockOrigin ofText(String text) {
        return Arrays.stream(values()).filter(o -> o.text.equals(text)).findAny().orElse(UNKNOWN);
    }
}
