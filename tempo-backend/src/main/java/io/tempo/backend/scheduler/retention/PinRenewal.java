package io.tempo.backend.scheduler.retention;

import com.fasterxml.jackson.databind.node.ObjectNode;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerStateStore;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.files.FileFailure;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.TraceCombiner;
import io.tempo.core.otlp.TraceEncoder;
import io.tempo.core.search.TraceSummaryLine;
import io.tempo.core.split.FragmentSource;
import io.tempo.core.storage.blocks.TenantBlocks;
import io.tempo.core.storage.pins.Pin;
import io.tempo.core.storage.pins.PinStore;
import io.tempo.core.tasks.RateLimitedLogger;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Copies into each pin the spans that were stored after it, before retention deletes them.
 *
 * <p>A pin's trace is looked up once in each block within an hour of the trace's start or of the
 * pinning. If that finds new spans, a new version replaces the pin. Progress is kept in memory, so
 * a new lease holder checks each pin once more. Without new pins or new blocks near a pin, a pass
 * makes no request. For one thread, which also advances the redactions.
 */
public final class PinRenewal {

    private static final Logger LOG = LoggerFactory.getLogger(PinRenewal.class);
    private static final RateLimitedLogger WARNINGS = new RateLimitedLogger(PinRenewal.class);

    /**
     * The most pins in one pass. Redactions and retention wait for a pass, so it must stay short
     * after a restart.
     */
    private static final int MAX_PINS_PER_PASS = 200;

    /**
     * The size limit of a pin, as in the query-frontend of monolithic mode: parsed spans take many
     * times their size.
     */
    private static final long MAX_PIN_BYTES = Runtime.getRuntime().maxMemory() / 64;

    /**
     * The spans that are decoded at a time, so that an oversized trace is never turned into objects
     * as a whole.
     */
    private static final int SPANS_AT_A_TIME = 64;

    private final SchedulerStateStore stateStore;
    private final SchedulerContext context;
    private final ExpiredBlocks expired;
    private final OpenRedactions redactions;
    private final PinStore store;

    private final Map<TenantId, TenantPins> tenants = new HashMap<>();

    /** The versions that the last pass has replaced. Lookups may still have been reading them. */
    private final List<Pin> replaced = new ArrayList<>();

    private long pass;

    /** The renewal state of one tenant's pins. */
    private static final class TenantPins {
        /** The names of the pins at the last listing. */
        Set<String> names = Set.of();

        /**
         * The progress of each pin by its {@link Pin#lineage}, so that a renewed pin keeps its
         * progress.
         */
        Map<String, Progress> pins = Map.of();

        /** The pass in which each block was first listed. */
        Map<UUID, Long> firstSeen = Map.of();
    }

    /** Records which blocks have been checked for new spans of a pin. */
    private static final class Progress {
        Pin pin;

        /** The trace's start and the time of pinning; empty until the description is read. */
        List<Bounds> times = List.of();

        /** The pin has the spans of all blocks that this pass has seen. */
        long checkedInPass;

        long triedInPass;
    }

    /** A pin, and the blocks that are new since it was checked. */
    private record Check(Progress progress, List<BlockMeta> blocks) {}

    /** Creates an instance that has not checked any pin yet. */
    public PinRenewal(
            SchedulerStateStore stateStore,
            SchedulerContext context,
            ExpiredBlocks expired,
            OpenRedactions redactions) {
        this.stateStore = stateStore;
        this.context = context;
        this.expired = expired;
        this.redactions = redactions;
        this.store = context.store().pins();
    }

    /** Runs one pass. Failures are logged, and later passes retry them. */
    public void run() {
        pass++;
        replaced.removeIf(pin -> attempt(pin.name(), () -> store.delete(pin)));
        Map<TenantId, Set<String>> names = store.knownNames();
        tenants.keySet().retainAll(names.keySet());
        List<Check> due = new ArrayList<>();
        names.forEach((tenant, own) ->
                attempt("the pins of tenant " + tenant, () -> due.addAll(due(tenant, own))));
        due.sort(Comparator.comparingLong(check -> check.progress.triedInPass));
        for (Check check : due.subList(0, Math.min(due.size(), MAX_PINS_PER_PASS))) {
            check.progress.triedInPass = pass;
            attempt(check.progress.pin.name(), () -> check(check.progress, check.blocks));
        }
    }

    private interface Step {
        void run() throws IOException;
    }

    private static boolean attempt(String subject, Step step) {
        try {
            step.run();
            return true;
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            // Retention runs after this pass, and one pin must not stop it for all tenants.
            WARNINGS.warn(
                    subject,
                    "cannot add later spans to {}, will retry: {}",
                    subject,
                    FileFailure.describe(e));
            return false;
        }
    }

    /** The pins of a tenant that are new, or have a new block nearby. */
    private List<Check> due(TenantId tenant, Set<String> names) throws IOException {
        TenantPins known = tenants.computeIfAbsent(tenant, _ -> new TenantPins());
        if (!known.names.equals(names)) {
            list(tenant, known, names);
        }
        List<BlockMeta> blocks = blocks(tenant);
        Map<UUID, Long> firstSeen = new HashMap<>();
        blocks.forEach(block ->
                firstSeen.put(
                        block.blockId(), known.firstSeen.getOrDefault(block.blockId(), pass)));
        known.firstSeen = firstSeen;
        // Most pins were checked in the last pass, and so share one short list.
        Map<Long, List<BlockMeta>> newSince = new HashMap<>();
        List<Check> due = new ArrayList<>();
        for (Progress progress : known.pins.values()) {
            List<BlockMeta> unchecked =
                    newSince.computeIfAbsent(
                            progress.checkedInPass,
                            since ->
                                    blocks.stream()
                                            .filter(block -> firstSeen.get(block.blockId()) > since)
                                            .toList());
            if (unchecked.stream()
                    .anyMatch(block -> progress.times.isEmpty() || isNear(block, progress))) {
                due.add(new Check(progress, unchecked));
            } else {
                progress.checkedInPass = pass;
            }
        }
        return due;
    }

    private void list(TenantId tenant, TenantPins known, Set<String> names) throws IOException {
        List<Pin> listed = store.list(tenant);
        Map<String, Progress> pins = new HashMap<>();
        for (Pin pin : listed) {
            if (pin.isCommitted()) {
                Progress progress = known.pins.getOrDefault(pin.lineage(), new Progress());
                progress.pin = pin;
                pins.put(pin.lineage(), progress);
            }
        }
        known.pins = pins;
        // A commit changes no name, so a pin that is being written needs another listing.
        known.names = listed.stream().allMatch(Pin::isCommitted) ? names : Set.of();
    }

    /**
     * Includes replaced blocks, since {@code trace_retention} may have dropped a trace from its
     * block before this pass. While a redaction is open, these may have redacted spans.
     */
    private List<BlockMeta> blocks(TenantId tenant) throws IOException {
        TenantBlocks listed = context.blocks().blocks(tenant);
        if (redactions.isOpen(tenant)) {
            return expired.withLive(tenant, listed);
        }
        List<BlockMeta> blocks = new ArrayList<>(listed.live());
        listed.compacted().forEach(block -> blocks.add(block.meta()));
        return blocks;
    }

    private static boolean isNear(BlockMeta block, Progress progress) {
        Bounds times = FragmentSource.timesOf(block);
        return block.hashRange().contains(progress.pin.trace())
                && progress.times.stream().anyMatch(time -> FragmentSource.areNear(times, time));
    }

    private static Bounds timeOf(ObjectNode description, String millisField) {
        long nanos = TimeUnit.MILLISECONDS.toNanos(description.path(millisField).asLong());
        return new Bounds(nanos, nanos);
    }

    /** Copies what is readable, and then throws the failure of any other block. */
    private void check(Progress progress, List<BlockMeta> blocks) throws IOException {
        Pin pin = progress.pin;
        if (progress.times.isEmpty()) {
            Optional<ObjectNode> description = store.description(pin);
            if (description.isEmpty()) {
                return;
            }
            progress.times =
                    List.of(
                            timeOf(description.get(), "startUnixMs"),
                            timeOf(description.get(), "pinnedUnixMs"));
        }
        TraceCombiner trace = new TraceCombiner(MAX_PIN_BYTES);
        long pinnedBytes = 0;
        IOException failure = null;
        for (BlockMeta block : blocks) {
            try {
                SpanColumns fragment = isNear(block, progress) ? find(block, pin) : null;
                if (fragment != null && pinnedBytes == 0) {
                    pinnedBytes = read(pin, trace);
                }
                if (fragment != null) {
                    add(fragment, trace);
                }
            } catch (IOException e) {
                failure = e;
            }
        }
        if (trace.partial()) {
            warnOfLimit(pin, "it would exceed 1/64 of the backend-scheduler's heap");
        } else if (trace.bytes() > pinnedBytes) {
            renew(pin, trace.copy());
        }
        if (failure != null) {
            throw failure;
        }
        progress.checkedInPass = pass;
    }

    /** Adds the spans of a fragment, until the trace is too large. */
    private static void add(SpanColumns fragment, TraceCombiner trace) {
        int[] spans = IntStream.range(0, fragment.spanCount).toArray();
        for (int from = 0; from < spans.length && !trace.partial(); from += SPANS_AT_A_TIME) {
            int count = Math.min(SPANS_AT_A_TIME, spans.length - from);
            trace.add(TraceEncoder.toTrace(fragment, spans, from, count));
        }
    }

    /** The fragment of a pin's trace in a block; null if there is none. */
    private SpanColumns find(BlockMeta block, Pin pin) throws IOException {
        try {
            return context.store().mayContain(block, pin.trace())
                    ? context.store().open(block).findTrace(pin.trace())
                    : null;
        } catch (IOException e) {
            if (context.store().hasMeta(pin.tenant(), block.blockId())) {
                throw e;
            }
            return null; // the block was deleted since the last poll
        }
    }

    /** Adds a pin's spans to an empty trace, and returns the size of that. */
    private long read(Pin pin, TraceCombiner trace) throws IOException {
        Optional<byte[]> otlp = store.otlp(pin);
        if (otlp.isEmpty()) {
            return Long.MAX_VALUE; // it was unpinned, so nothing is new
        }
        trace.add(TracesData.parseFrom(otlp.get()));
        return trace.bytes();
    }

    private void renew(Pin pin, TracesData trace) throws IOException {
        Optional<ObjectNode> description = store.description(pin);
        if (description.isEmpty()) {
            return;
        }
        // The root span is often among the later ones.
        description.get().setAll(TraceSummaryLine.of(pin.trace(), trace));
        long limit = context.policy().apply(pin.tenant()).maxPinBytes();
        long used = Pin.counted(store.list(pin.tenant())).stream().mapToLong(Pin::bytes).sum();
        stateStore.check();
        switch (store.renew(
                pin, description.get(), trace, limit - Math.max(0, used - pin.bytes()))) {
            case REPLACED -> replaced.add(pin.asReplaced());
            case TOO_LARGE ->
                    warnOfLimit(
                            pin, "all pins may have %,d bytes (pins.max_bytes)".formatted(limit));
            case DELETED -> {}
        }
    }

    private static void warnOfLimit(Pin pin, String limit) {
        LOG.warn(
                "the pin of trace {} of tenant {} does not get the spans that arrived after it: {}."
                    + " Raise that limit, and pin the trace again before retention deletes them",
                pin.trace().toHex(),
                pin.tenant(),
                limit);
    }
}
