package io.tempo.core.ingest.kafka;

import static java.util.stream.Collectors.toMap;

import com.google.common.collect.Lists;

import io.tempo.core.config.IngestConfig;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.record.TimestampType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/**
 * Creates the topic of the span log. Brokers do not say which part of a request their policy
 * forbids, so it asks for less and less, and keeps the important settings longest. Used once.
 */
final class TopicCreation {

    private static final Logger LOG = LoggerFactory.getLogger(TopicCreation.class);

    private static final short REPLICAS = 3;

    /** A wanted topic setting, and the consequence if the broker forbids it. */
    private record Setting(String name, String value, String without) {}

    private final Admin admin;
    private final IngestConfig.Kafka kafka;
    private final Set<String> refusals = new LinkedHashSet<>();
    private ExecutionException lastRefusal;

    TopicCreation(Admin admin, IngestConfig.Kafka kafka) {
        this.admin = admin;
        this.kafka = kafka;
    }

    /** Returns once the topic exists, even if another process has created it. */
    void run() throws ExecutionException, TimeoutException, InterruptedException {
        // Brokers that are restarting are not listed, but can take replicas.
        boolean isCluster = SpanLogTopic.get(admin.describeCluster().nodes(), kafka).size() > 1;
        if (isCluster && (create(Optional.of(REPLICAS)) || create(Optional.of((short) 2)))) {
            return;
        }
        if (!create(Optional.empty())) {
            throw lastRefusal;
        }
    }

    /**
     * Returns false if the brokers refuse it with any settings.
     *
     * @param replicas empty for the brokers' default
     */
    private boolean create(Optional<Short> replicas)
            throws ExecutionException, TimeoutException, InterruptedException {
        List<Setting> wanted = wanted(replicas);
        for (List<Setting> settings : subsets(wanted)) {
            try {
                SpanLogTopic.get(
                        admin.createTopics(List.of(topic(replicas, settings))).all(), kafka);
                report(wanted, settings);
                return true;
            } catch (ExecutionException e) {
                if (e.getCause() instanceof TopicExistsException) {
                    return true;
                }
                if (!isForbidden(e.getCause())) {
                    throw e;
                }
                lastRefusal = e;
                refusals.add(SpanLogTopic.describe(e.getCause()));
                if (e.getCause() instanceof InvalidReplicationFactorException) {
                    return false;
                }
            }
        }
        return false;
    }

    /** The most important first. */
    private List<Setting> wanted(Optional<Short> replicas) {
        List<Setting> wanted = new ArrayList<>();
        wanted.add(
                new Setting(
                        TopicConfig.CLEANUP_POLICY_CONFIG,
                        TopicConfig.CLEANUP_POLICY_DELETE,
                        "if they compact it, acknowledged spans are lost"));
        if (replicas.equals(Optional.of(REPLICAS))) {
            wanted.add(
                    new Setting(
                            TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG,
                            "2",
                            "an acknowledged span may be on one broker only"));
        }
        wanted.add(
                new Setting(
                        TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG,
                        TimestampType.LOG_APPEND_TIME.name,
                        "records carry the distributors' timestamps, so a distributor whose clock"
                                + " is ahead delays blocks"));
        wanted.add(
                new Setting(
                        TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
                        Integer.toString(RecordSizes.of(kafka).message()),
                        "oversized records are split and sent again, and the values of a single"
                                + " oversized span are truncated"));
        return wanted;
    }

    /** Returns all subsets of the settings, those with the earlier settings first. */
    private static List<List<Setting>> subsets(List<Setting> settings) {
        List<List<Optional<Setting>>> choices =
                settings.stream()
                        .map(one -> List.of(Optional.of(one), Optional.<Setting>empty()))
                        .toList();
        return Lists.transform(
                Lists.cartesianProduct(choices),
                chosen -> chosen.stream().flatMap(Optional::stream).toList());
    }

    private NewTopic topic(Optional<Short> replicas, List<Setting> settings) {
        Optional<Integer> partitions =
                Optional.of(kafka.autoCreateTopicDefaultPartitions()).filter(count -> count > 0);
        return new NewTopic(kafka.topic(), partitions, replicas)
                .configs(settings.stream().collect(toMap(Setting::name, Setting::value)));
    }

    private static boolean isForbidden(Throwable cause) {
        return switch (cause) {
            // Subclasses of InvalidConfigurationException, which no other request avoids.
            case AuthenticationException _, AuthorizationException _ -> false;
            case PolicyViolationException _,
                    InvalidConfigurationException _,
                    InvalidRequestException _ ->
                    true;
            default -> false;
        };
    }

    private void report(List<Setting> wanted, List<Setting> allowed) {
        refusals.forEach(
                refusal -> LOG.info("a request for topic {} failed: {}", kafka.topic(), refusal));
        LOG.info("created topic {} for the span log", kafka.topic());
        for (Setting setting : wanted) {
            if (!allowed.contains(setting)) {
                LOG.warn(
                        "the brokers do not allow topic {} to have {}={}: {}",
                        kafka.topic(),
                        setting.name,
                        setting.value,
                        setting.without);
            }
        }
    }
}
