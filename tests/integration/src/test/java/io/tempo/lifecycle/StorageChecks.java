package io.tempo.lifecycle;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.core.json.Json;
import io.tempo.simulation.SimulatedProcess;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compares the objects of the bucket and the files of running processes with the oracle. */
final class StorageChecks {

    /** A compaction window, and the longest block of Tempo 2. */
    private static final Duration LONGEST_BLOCK = Duration.ofHours(2);

    private final Model model;
    private final StoredValues values = new StoredValues();

    StorageChecks(Model model) {
        this.model = model;
    }

    /** The keys of the objects, and the paths of the files, that have each span's value. */
    Map<String, SortedSet<String>> holders() {
        Map<String, byte[]> files = new HashMap<>();
        model.keys("").forEach(key -> files.put(key, model.read(key)));
        for (SimulatedProcess process : model.deployment.processes()) {
            process.machine()
                    .disk()
                    .snapshot()
                    .files()
                    .forEach((path, content) -> files.put(path.toString(), content));
        }
        return values.holders(files);
    }

    /** Checks that nothing is kept too long. */
    void checkErased() {
        Map<String, SortedSet<String>> holders = holders();
        Set<String> undeletable = undeletableAndItsSuccessors();
        for (ModelSpan span : model.oracle.spans().toList()) {
            if (holders.containsKey(span.value)
                    && model.oracle.mustBeErased(span)
                    && !holders.get(span.value).stream()
                            .filter(file -> !isDayFileOfStoredBlock(file, holders, span))
                            .allMatch(file -> mayStillHave(file, span, undeletable))) {
                throw new AssertionError(
                        "not erased: %s is in %s".formatted(span, holders.get(span.value)));
            }
        }
        checkBlockLengths(holders);
        // The search would pass whatever an index kept, if it could not read that format.
        for (SortedSet<String> files : holders.values()) {
            if (files.stream().anyMatch(file -> file.endsWith("/spans.idx"))) {
                model.coverage.add(Mechanism.VALUES_IN_BLOCK_INDEXES);
            }
            if (files.stream().anyMatch(file -> file.startsWith("@index/"))) {
                model.coverage.add(Mechanism.VALUES_IN_DAY_FILES);
            }
        }
    }

    /** A day file is deleted with its blocks, so it may stay as long as they may. */
    private static boolean isDayFileOfStoredBlock(
            String file, Map<String, SortedSet<String>> holders, ModelSpan span) {
        return file.startsWith("@index/") && !blocks(holders, span).isEmpty();
    }

    /** The cases of "When nothing is deleted" in {@code docs/retention.md}. */
    private boolean mayStillHave(String file, ModelSpan span, Set<String> undeletable) {
        if (file.startsWith("@pins/")) {
            return model.pins.mayHave(file, span);
        }
        if (model.redactions.isQueryOfAnOpenOne(file)) {
            return true; // it may name a value that an earlier redaction has erased
        }
        if (span.state == ModelSpan.State.ERASED) {
            return model.redactions.hasNotReached(file);
        }
        String folder = Model.folder(file);
        if (!file.startsWith(span.trace.tenant + "/") || model.exists(folder + "meta.json")) {
            return false;
        }
        if (!model.exists(folder + "meta.compacted.json")) {
            return model.oracle.mayHaveUnfinishedBlocks();
        }
        if (undeletable.contains(folder)) {
            return true;
        }
        boolean isEmptied =
                !model.exists(folder + "successor") && !model.exists(folder + "expired.json");
        return isEmptied && model.redactions.wereJustOpen();
    }

    /** The folders of the block that the store refuses to delete, and of those that replace it. */
    private Set<String> undeletableAndItsSuccessors() {
        return model.keys("").stream()
                .filter(key -> key.endsWith("/meta.compacted.json"))
                .map(Model::folder)
                .filter(this::isOrReplacesUndeletable)
                .collect(Collectors.toSet());
    }

    private boolean isOrReplacesUndeletable(String folder) {
        String meta = folder + "meta.compacted.json";
        if (model.oracle.undeletable.isEmpty() || !model.exists(meta)) {
            return false;
        }
        String tenant = folder.substring(0, folder.indexOf('/') + 1);
        try {
            JsonNode replaced = Json.MAPPER.readTree(model.read(meta)).path("replaces");
            return folder.equals(model.oracle.undeletable)
                    || replaced.valueStream()
                            .anyMatch(id -> isOrReplacesUndeletable(tenant + id.asText() + "/"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A block expires with its last span, so a long one keeps its first spans too long. */
    private void checkBlockLengths(Map<String, SortedSet<String>> holders) {
        Map<String, ModelSpan> firstOfBlock = new HashMap<>();
        WrongClocks clocks = model.oracle.wrongClocks;
        for (ModelSpan span :
                model.oracle
                        .spans()
                        .filter(s -> holders.containsKey(s.value))
                        .sorted(Comparator.comparing(clocks::latestDate))
                        .toList()) {
            if (span.state == ModelSpan.State.QUEUED) {
                continue; // it is not known yet when the Kafka receiver has stored it
            }
            for (String block : blocks(holders, span)) {
                ModelSpan first = firstOfBlock.computeIfAbsent(block, _ -> span);
                if (clocks.latestDate(first)
                        .plus(LONGEST_BLOCK)
                        .isBefore(clocks.earliestDate(span))) {
                    throw new AssertionError(
                            "merged across windows: %s has %s and %s"
                                    .formatted(block, first, span));
                }
            }
        }
    }

    /**
     * Checks that nothing is deleted early, which also shows that the search for values finds them.
     * All spans must have reached the bucket.
     */
    void checkStored() {
        Map<String, SortedSet<String>> holders = holders();
        for (ModelSpan span : model.oracle.spans().toList()) {
            if (model.oracle.mustBeStored(span) && blocks(holders, span).isEmpty()) {
                throw new AssertionError("deleted: %s is in no block".formatted(span));
            }
        }
    }

    /** Whether each span that must be kept is in a published block. */
    boolean areAllStored() {
        return model.oracle
                .spans()
                .filter(model.oracle::mustBeKept)
                .allMatch(isInBlock(holders(), "meta.json", "expired.json"));
    }

    /** Whether a block was written after a time, and is not the result of a merge or a rewrite. */
    boolean isFlushedAfter(String folder, Instant time) {
        String meta = folder + "meta.copy.json";
        return model.deployment.storage().modified(folder + "data.parquet").isAfter(time)
                && !(model.exists(meta)
                        && new String(model.read(meta), UTF_8).contains("\"replaces\""));
    }

    Predicate<ModelSpan> isInLiveBlock(Map<String, SortedSet<String>> holders) {
        return isInBlock(holders, "meta.json");
    }

    /** Tests whether a span is in a block that has one of these files. */
    private Predicate<ModelSpan> isInBlock(
            Map<String, SortedSet<String>> holders, String... files) {
        Set<String> keys = new HashSet<>(model.keys(""));
        return span ->
                blocks(holders, span).stream()
                        .anyMatch(
                                block -> Stream.of(files).anyMatch(f -> keys.contains(block + f)));
    }

    /** The folders in the bucket whose Parquet file has a span. */
    static List<String> blocks(Map<String, SortedSet<String>> holders, ModelSpan span) {
        return holders.getOrDefault(span.value, Collections.emptySortedSet()).stream()
                .filter(key -> key.startsWith(span.trace.tenant) && key.endsWith("/data.parquet"))
                .map(Model::folder)
                .toList();
    }
}
