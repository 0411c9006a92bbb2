package io.tempo.core.ingest.kafka;

import io.tempo.core.model.TenantId;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.Uuid;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What a block-builder says with an offset that it commits: which section ends there, of which
 * tenants, and in which topic, for a topic that is deleted and made anew has the same name but
 * another id. The blocks' flags may be left over, if the process ended right after the commit. As
 * text: {@code topic=<id> section=<first offset>@<first timestamp> tenants=<id>,<id>…}, with {@code
 * *} where the ids would be too many; more words may follow.
 *
 * @param topic id of the topic
 * @param section that ends at the committed offset
 * @param tenants that have a block of it; empty if there were too many to name
 */
public record SectionCommit(Uuid topic, Section section, Optional<List<TenantId>> tenants) {

    /** Brokers take 4,096 bytes by default. */
    private static final int MOST_CHARACTERS = 2_000;

    private static final String TOPIC = "topic=";
    private static final String SECTION = " section=";
    private static final String TENANTS = " tenants=";
    private static final String MANY = "*";

    /** As text, to be the metadata of an offset. */
    public String encode() {
        String names = tenants.map(t -> String.join(",", values(t))).orElse(MANY);
        return TOPIC
                + topic
                + SECTION
                + section.firstOffset()
                + '@'
                + section.firstMillis()
                + TENANTS
                + (names.length() > MOST_CHARACTERS ? MANY : names);
    }

    private static List<String> values(List<TenantId> tenants) {
        return tenants.stream().map(TenantId::value).toList();
    }

    /**
     * Reads what was said with an offset; nothing if it was not a block-builder that said it.
     *
     * @param partition of the offset
     */
    public static Optional<SectionCommit> parse(int partition, OffsetAndMetadata committed) {
        String text = committed.metadata();
        int section = text.indexOf(SECTION);
        int at = text.indexOf('@');
        int names = text.indexOf(TENANTS);
        if (!text.startsWith(TOPIC) || section < 0 || at < section || names < at) {
            return Optional.empty();
        }
        try {
            Uuid topic = Uuid.fromString(text.substring(TOPIC.length(), section));
            long first = Long.parseLong(text, section + SECTION.length(), at, 10);
            long millis = Long.parseLong(text, at + 1, names, 10);
            return Optional.of(
                    new SectionCommit(
                            topic,
                            new Section(partition, first, millis),
                            tenants(word(text, names + TENANTS.length()))));
        } catch (IllegalArgumentException notOurs) {
            return Optional.empty();
        }
    }

    private static String word(String text, int from) {
        int end = text.indexOf(' ', from);
        return text.substring(from, end < 0 ? text.length() : end);
    }

    private static Optional<List<TenantId>> tenants(String names) {
        if (names.equals(MANY)) {
            return Optional.empty();
        }
        List<TenantId> tenants = new ArrayList<>();
        for (String name : names.isEmpty() ? new String[0] : names.split(",", -1)) {
            tenants.add(new TenantId(name));
        }
        return Optional.of(List.copyOf(tenants));
    }
}
