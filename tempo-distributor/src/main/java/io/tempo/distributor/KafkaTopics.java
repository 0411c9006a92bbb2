package io.tempo.distributor;

import static java.util.stream.Collectors.joining;

import io.tempo.core.config.KafkaReceiverConfig;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.common.TopicPartition;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * The topics of a Kafka receiver. As in the Collector, one that begins with {@code ^} is a regular
 * expression, which need not match to the end of a name; {@code exclude_topics} takes topics out of
 * what these match. Immutable.
 */
final class KafkaTopics {

    private static final String NAME = "[a-zA-Z0-9._-]{1,249}";

    private final List<String> topics;
    private final List<String> excluded;

    /**
     * Checks the topics.
     *
     * @param key of the receiver's block
     * @throws IOException naming the key, and the topic that is neither a name nor a pattern
     */
    KafkaTopics(String key, KafkaReceiverConfig config) throws IOException {
        topics = config.effectiveTopics();
        excluded = config.traces().excludeTopics();
        for (String topic : topics) {
            if (isPattern(topic)) {
                checkSyntax(key + ".traces.topics", topic);
            } else if (!topic.matches(NAME)) {
                throw new IOException(
                        "%s.traces.topics: expected the name of a topic, or a regular expression that begins with ^, found '%s'"
                                .formatted(key, topic));
            }
        }
        for (String pattern : excluded) {
            checkSyntax(key + ".traces.exclude_topics", pattern);
        }
    }

    private static void checkSyntax(String key, String pattern) throws IOException {
        try {
            var _ = Pattern.compile(pattern);
        } catch (PatternSyntaxException e) {
            throw new IOException(
                    "%s: '%s' is not a regular expression: %s"
                            .formatted(key, pattern, e.getDescription()),
                    e);
        }
    }

    private static boolean isPattern(String topic) {
        return topic.startsWith("^");
    }

    /** A regular expression for the whole names that an entry stands for. */
    private String regex(String topic) {
        if (!isPattern(topic)) {
            return Pattern.quote(topic);
        }
        String exclusions = excluded.stream().map(e -> "(?!.*(?:" + e + "))").collect(joining());
        return exclusions + ".*(?:" + topic + ").*";
    }

    void subscribe(Consumer<?, ?> consumer, ConsumerRebalanceListener listener) {
        if (topics.stream().anyMatch(KafkaTopics::isPattern)) {
            String any = topics.stream().map(this::regex).collect(joining("|"));
            consumer.subscribe(Pattern.compile(any), listener);
        } else {
            consumer.subscribe(topics, listener);
        }
    }

    /**
     * The names that no topic has, and the patterns that match none. The brokers are asked only
     * about those of which the consumer has no partition.
     *
     * @throws org.apache.kafka.common.errors.TimeoutException if no broker answers
     */
    List<String> missing(Consumer<?, ?> consumer, Duration timeout) {
        Set<TopicPartition> assigned = consumer.assignment();
        List<String> missing = new ArrayList<>();
        for (String topic : topics) {
            Pattern names = Pattern.compile(regex(topic));
            if (assigned.stream().map(TopicPartition::topic).anyMatch(names.asMatchPredicate())) {
                continue;
            }
            if (isPattern(topic)
                    ? consumer.listTopics(timeout).keySet().stream()
                            .noneMatch(names.asMatchPredicate())
                    : consumer.partitionsFor(topic, timeout).isEmpty()) {
                missing.add(topic);
            }
        }
        return missing;
    }

    @Override
    public String toString() {
        return topics.toString();
    }
}
