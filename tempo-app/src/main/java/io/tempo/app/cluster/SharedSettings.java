package io.tempo.app.cluster;

import com.google.common.base.CharMatcher;

import io.tempo.app.clusterpb.Setting;
import io.tempo.app.clusterpb.Setting.Subject;
import io.tempo.core.config.Config;
import io.tempo.core.config.StorageConfig;
import io.tempo.core.config.Target;
import io.tempo.core.ingest.kafka.SectionSize;
import io.tempo.core.model.GoDuration;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Collects the settings that must be equal across instances, for {@link ConfigMismatchDetector}. A
 * process reports only those that it uses. Thread-safe.
 */
public final class SharedSettings {

    private static final Set<Target> WITHOUT_BUCKET =
            Set.of(Target.DISTRIBUTOR, Target.LIVE_STORE, Target.METRICS_GENERATOR);
    private static final Set<Target> WITH_SECTIONS =
            Set.of(Target.LIVE_STORE, Target.BLOCK_BUILDER);

    private final List<Setting> configured;
    private Setting topicId = Setting.getDefaultInstance();

    public SharedSettings(Config config) {
        configured = of(config);
    }

    /**
     * Returns the settings to report. They include no secrets, and no endpoints, which may differ
     * by zone or by proxy.
     *
     * @param id the topic's ID, which distinguishes two Kafka clusters; empty if it is currently
     *     unknown
     */
    public synchronized List<Setting> current(Optional<String> id, long uptimeSeconds) {
        if (id.isEmpty()) {
            return configured;
        }
        if (!id.get().equals(topicId.getValue())) {
            topicId =
                    setting(Subject.TOPIC_ID, "The ID of ingest.kafka.topic", id.get()).toBuilder()
                            .setChangedAtUptimeSeconds(uptimeSeconds)
                            .build();
        }
        return Stream.concat(configured.stream(), Stream.of(topicId)).toList();
    }

    private static List<Setting> of(Config config) {
        Target target = config.target();
        if (target == Target.ALL) {
            // Replicas find each other through their bucket, so their buckets cannot differ.
            String timeout = GoDuration.format(config.peers().heartbeatTimeout());
            return List.of(setting(Subject.HEARTBEAT_TIMEOUT, "peers.heartbeat_timeout", timeout));
        }
        List<Setting> settings = new ArrayList<>();
        String topic = config.ingest().kafka().topic();
        if (target != Target.BACKEND_WORKER
                && !config.ingest().kafka().address().isEmpty()
                && !topic.isEmpty()) {
            settings.add(setting(Subject.TOPIC, "ingest.kafka.topic", topic));
        }
        if (!WITHOUT_BUCKET.contains(target)) {
            settings.addAll(bucket(config.storage().trace()));
        }
        if (WITH_SECTIONS.contains(target)) {
            SectionSize size = SectionSize.of(config.blockBuilder());
            String cycle = GoDuration.format(size.cycle());
            String bytes = Long.toString(size.maxBytes());
            settings.add(setting(Subject.CYCLE, "block_builder.consume_cycle_duration", cycle));
            settings.add(
                    setting(Subject.SECTION_BYTES, "block_builder.max_consuming_bytes", bytes));
        }
        if (WITH_SECTIONS.contains(target)
                || target == Target.QUERY_FRONTEND
                || target == Target.BACKEND_SCHEDULER) {
            String poll = GoDuration.format(config.storage().trace().blocklistPoll());
            settings.add(setting(Subject.POLL, "storage.trace.blocklist_poll", poll));
        }
        return List.copyOf(settings);
    }

    private static List<Setting> bucket(StorageConfig.Trace trace) {
        return switch (trace.kind()) {
            // A shared folder can be mounted at different paths.
            case LOCAL -> List.of(setting(Subject.BUCKET, "storage.trace.backend", "local"));
            case S3 -> bucket("s3", "bucket", trace.s3().bucket(), trace.s3().prefix());
            case GCS ->
                    bucket("gcs", "bucket_name", trace.gcs().bucketName(), trace.gcs().prefix());
            case AZURE ->
                    bucket(
                            "azure",
                            "container_name",
                            trace.azure().containerName(),
                            trace.azure().prefix());
        };
    }

    private static List<Setting> bucket(String backend, String key, String name, String prefix) {
        String section = "storage.trace." + backend + ".";
        return List.of(
                setting(Subject.BUCKET, section + key, name),
                setting(Subject.PREFIX, section + "prefix", CharMatcher.is('/').trimFrom(prefix)));
    }

    private static Setting setting(Subject subject, String key, String value) {
        return Setting.newBuilder().setSubject(subject).setKey(key).setValue(value).build();
    }
}
