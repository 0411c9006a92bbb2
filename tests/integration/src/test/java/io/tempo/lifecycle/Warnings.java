package io.tempo.lifecycle;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Comparators;

import io.tempo.simulation.Client.Response;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * The warnings of a response, and the spans whose absence they explain. A warning of an unknown
 * kind fails the test.
 */
record Warnings(List<String> texts) {

    private static final Pattern OF_DUPLICATES =
            Pattern.compile("Tempo 2|were sent twice|may be stored twice");
    private static final Pattern OF_RETRIES = Pattern.compile("of this time were sent twice");
    private static final Pattern OF_TWO_SUCCESSORS =
            Pattern.compile("count twice until blocks [0-9a-f-]{36} and");
    private static final Pattern OF_SAMPLE = Pattern.compile("Values are estimated from");
    private static final Pattern OF_BLOCK = Pattern.compile("block [0-9a-f-]{36}");
    private static final Pattern OF_RECENT_SPANS =
            Pattern.compile("instance|replica|partition|live-store|were stored since");
    private static final Pattern LAST_POLL = Pattern.compile("were stored since ([0-9T:.-]+Z)");

    /** A span is in a block, and that block in all block lists, within this time. */
    private static final Duration RECENT = Duration.ofMinutes(25);

    static Warnings of(List<Response> responses) {
        Set<String> texts = new LinkedHashSet<>();
        for (Response response : responses) {
            JsonNode body = response.json();
            texts.add(response.partial());
            texts.add(body.path("message").asText());
            body.path("warnings").forEach(warning -> texts.add(warning.asText()));
        }
        texts.remove("");
        return new Warnings(List.copyOf(texts));
    }

    /** Whether a query has allowed a sample of the blocks, and the response says that it is one. */
    static boolean isSample(Response response) {
        return response.request().contains("scan_traces")
                && of(List.of(response)).mention(OF_SAMPLE);
    }

    /** These warnings, except the one that says that a retry may count twice. */
    Warnings withoutRetries() {
        return new Warnings(texts.stream().filter(OF_RETRIES.asPredicate().negate()).toList());
    }

    boolean isEmpty() {
        return texts.isEmpty();
    }

    /**
     * How often the response may count a span. Tempo 2 has stored some several times, and two live
     * blocks that replace the same one both have its spans.
     */
    int mostCopies(Model model, ModelSpan span) {
        int copies =
                mention(OF_DUPLICATES)
                        ? span.copies + span.repeats
                        : 1 + unmarkedRepeats(model, span);
        boolean isInBoth =
                mention(OF_TWO_SUCCESSORS)
                        && StorageChecks.blocks(model.storage.holders(), span).stream()
                                        .filter(this::nameBlock)
                                        .count()
                                > 1;
        return isInBoth ? 2 * copies : copies;
    }

    /** The retried copies that may count without a warning, as {@code docs/peers.md} says. */
    static int unmarkedRepeats(Model model, ModelSpan span) {
        return span.repeats > 0
                        && (span.mayRepeatLate
                                || model.oracle.wrongClocks.mayHaveSeparatedCopies(span))
                ? span.repeats
                : 0;
    }

    /** The spans that the response may lack. */
    Predicate<ModelSpan> explainAbsence(Model model) {
        for (String text : texts) {
            if (List.of(OF_DUPLICATES, OF_SAMPLE, OF_BLOCK, OF_RECENT_SPANS).stream()
                            .noneMatch(kind -> kind.matcher(text).find())
                    && !model.store.namesTruncatedFile(text)) {
                throw new AssertionError("unknown warning: " + text);
            }
        }
        boolean ofRecentSpans = mention(OF_RECENT_SPANS);
        if (!ofRecentSpans
                && !mention(OF_BLOCK)
                && texts.stream().noneMatch(model.store::namesTruncatedFile)) {
            return _ -> false;
        }
        Map<String, SortedSet<String>> holders = model.storage.holders();
        Predicate<ModelSpan> isInLiveBlock = model.storage.isInLiveBlock(holders);
        Instant listed =
                texts.stream()
                        .flatMap(text -> LAST_POLL.matcher(text).results())
                        .map(time -> Instant.parse(time.group(1)))
                        .reduce(model.now(), Comparators::min)
                        .minus(RECENT);
        return span -> {
            List<String> blocks = StorageChecks.blocks(holders, span);
            // An outage of the store can delay a span's first block by hours.
            if (ofRecentSpans
                    && (span.latestArrival.isAfter(listed)
                            || blocks.stream()
                                    .allMatch(b -> model.storage.isFlushedAfter(b, listed)))) {
                return true;
            }
            // A warning may name only the first of several missing blocks.
            return !blocks.isEmpty()
                    && (!isInLiveBlock.test(span) || blocks.stream().anyMatch(this::nameBlock));
        };
    }

    private boolean nameBlock(String folder) {
        String id = folder.split("/", -1)[1];
        return texts.stream().anyMatch(text -> text.contains(id));
    }

    private boolean mention(Pattern kind) {
        return texts.stream().anyMatch(text -> kind.matcher(text).find());
    }
}
