package io.tempo.distributor;

import static java.util.stream.Collectors.joining;

import io.tempo.core.config.KafkaReceiverConfig;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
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
     * @param key the configuration key of the receiver's block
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

    private Pattern all() {
        return Pattern.compile(topics.stream().map(this::regex).collect(joining("|")));
    }

    void subscribe(Consumer<?, ?> consumer, ConsumerRebalanceListener listener) {
        if (topics.stream().anyMatch(KafkaTopics::isPattern)) {
            consumer.subscribe(all(), listener);
        } else {
            consumer.subscribe(topics, listener);
        }
    }

    /**
     * The names of the topics that exist.
     *
     * @throws org.apache.kafka.common.errors.TimeoutException if no broker answers
     */
    List<String> existing(Consumer<?, ?> consumer, Duration timeout) {
        if (topics.stream().anyMatch(KafkaTopics::isPattern)) {
            return consumer.listTopics(timeout).keySet().stream()
                    .filter(all().asMatchPredicate())
                    .toList();
        }
        return topics.stream().filter(t -> !consumer.partitionsFor(t, timeout).isEmpty()).toList();
    }

    /**
     * The names that none of the {@link #existing} topics has, and the patterns that match none.
     */
    List<String> missing(List<String> existing) {
        return topics.stream()
                .filter(topic ->
                        existing.stream()
                                .noneMatch(Pattern.compile(regex(topic)).asMatchPredicate()))
                .toList();
    }

    @Override
    public String toString() {
        return topics.toString();
    }
}
