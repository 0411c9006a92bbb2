package io.tempo.app.process;

import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.core.config.Config;
import io.tempo.core.config.StorageBackend;
import io.tempo.core.config.StorageConfig;
import io.tempo.core.model.GoDuration;

import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.LongStream;

/** The startup message that says where a monolithic server stores its data, and for how long. */
final class StorageNotice {

    private StorageNotice() {}

    /**
     * The notice, in one line.
     *
     * @param bucket the bucket's display name; unused with a local folder
     */
    static String of(Config config, String bucket, RetentionPolicy policy) {
        long limit =
                LongStream.of(policy.maxBytes(), config.backendWorker().compaction().maxBytes())
                        .filter(bytes -> bytes > 0)
                        .min()
                        .orElse(0);
        String text = "data is kept in " + where(config, bucket) + ", " + time(policy.blocks());
        if (limit > 0) {
            text += ", up to " + size(limit);
        }
        if (config.storage().trace().backend() != StorageBackend.LOCAL) {
            return text;
        }
        return policy.yieldsToFullDisk()
                ? text + ", or until the disk is nearly full: then the oldest data is deleted"
                : text
                        + ". A full disk deletes no blocks, and new spans are refused; to delete"
                        + " the oldest instead, set backend_worker.compaction.max_bytes";
    }

    private static String time(Duration kept) {
        if (kept.isZero()) {
            return "for ever";
        }
        long days = kept.toDays();
        return kept.equals(Duration.ofDays(days))
                ? "for " + days + (days == 1 ? " day" : " days")
                : "for " + GoDuration.format(kept);
    }

    private static String size(long bytes) {
        boolean large = bytes >= 1L << 30;
        double amount = Math.round(100.0 * bytes / (large ? 1 << 30 : 1 << 20)) / 100.0;
        return String.valueOf(amount).replaceFirst("\\.0$", "") + (large ? " GiB" : " MiB");
    }

    private static String where(Config config, String bucket) {
        StorageConfig.Trace trace = config.storage().trace();
        Path live = config.liveStore().wal().path().toAbsolutePath().normalize();
        return switch (trace.backend()) {
            case LOCAL -> {
                Path blocks = trace.local().path().toAbsolutePath().normalize();
                boolean together = blocks.endsWith("blocks") && live.startsWith(blocks.getParent());
                yield together ? blocks.getParent().toString() : blocks + " and " + live;
            }
            case S3, GCS, AZURE -> bucket + " (recent spans in " + live + ")";
        };
    }
}
